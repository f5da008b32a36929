package io.cairn.testing;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * The events of one run of a simulation, with which a test shows that a seed determines the run.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
public final class Trace {
    /** Records nothing. */
    public static final Trace NONE = new Trace(false);

    private static final int CONTEXT_EVENTS = 15;

    /** A simulation that starts from the same seed in each call. */
    @FunctionalInterface
    public interface Run {
        /** Runs to the end, and records its events. */
        void into(Trace trace) throws Exception;
    }

    private final boolean isOn;
    private final List<String> events = new ArrayList<>();

    private Trace(boolean isOn) {
        this.isOn = isOn;
    }

    /**
     * Runs a simulation twice, and returns its trace.
     *
     * @throws AssertionError with the first event that differs, and those before it
     */
    public static Trace requireRepeatable(Run run) throws Exception {
        Trace first = new Trace(true);
        Trace second = new Trace(true);
        run.into(first);
        run.into(second);
        if (first.events.isEmpty()) {
            throw new AssertionError("the simulation has recorded no event");
        }
        for (int i = 0; i < Math.max(first.events.size(), second.events.size()); i++) {
            if (!first.event(i).equals(second.event(i))) {
                throw new AssertionError("two runs differ at event " + i + ", after\n"
                        + String.join("\n", first.events.subList(Math.max(0, i - CONTEXT_EVENTS), i))
                        + "\nfirst:  " + first.event(i) + "\nsecond: " + second.event(i));
            }
        }
        return first;
    }

    private String event(int index) {
        return index < events.size() ? events.get(index) : "the end";
    }

    /** Records an event at a simulated time. Its text is computed only if it is recorded. */
    public void record(long millis, Supplier<String> event) {
        if (isOn) {
            events.add(millis + " " + event.get());
        }
    }

    /** Describes the remaining bytes of a buffer by their number and their checksum, without consuming them. */
    public static String summary(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return "bytes=" + bytes.remaining() + " crc=" + Long.toHexString(crc.getValue());
    }

    /** Requires that each text occurs in some event, so that the comparison has covered that kind of event. */
    public void requireEvents(String... texts) {
        for (String text : texts) {
            if (events.stream().noneMatch(event -> event.contains(text))) {
                throw new AssertionError("none of " + events.size() + " events contains \"" + text + "\"");
            }
        }
    }
}
