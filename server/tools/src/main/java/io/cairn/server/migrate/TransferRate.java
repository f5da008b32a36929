package io.cairn.server.migrate;

import io.cairn.platform.text.Units;
import io.cairn.server.tool.ProgressLine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.ToLongFunction;

/** Derives a rate and an estimate from the last seconds of a transfer whose end may be moving. */
final class TransferRate {
    private static final long WINDOW_MILLIS = 10_000;
    private static final long MIN_WINDOW_MILLIS = 3_000;

    private record Sample(long millis, long doneBytes, long totalBytes) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    void add(long millis, long doneBytes, long totalBytes) {
        if (!samples.isEmpty() && doneBytes < samples.getLast().doneBytes) {
            samples.clear(); // the transfer has started over
        }
        samples.add(new Sample(millis, doneBytes, totalBytes));
        while (samples.size() > 2 && windowMillis() > WINDOW_MILLIS) {
            samples.removeFirst();
        }
    }

    /** Describes a full resync, whose total is 0 if it is unknown. */
    String ofSnapshot() {
        Sample last = samples.getLast();
        long rate = perSecond(Sample::doneBytes);
        String text = "copied " + Units.size(last.doneBytes) + " at " + format(rate);
        return leftBytes() == 0 || rate <= 0
                ? text
                : ProgressLine.share((double) last.doneBytes / last.totalBytes) + "  " + text + timeLeft(rate);
    }

    /** Describes a replica that applies the stream of its primary. */
    String ofStream() {
        long applied = perSecond(Sample::doneBytes);
        long written = perSecond(Sample::totalBytes);
        String behind = Units.size(leftBytes()) + " behind, applying " + format(applied);
        if (isLosing()) {
            return behind + ", but the source writes " + format(written);
        }
        return applied > written ? behind + timeLeft(applied - written) : behind;
    }

    /** Whether the total has been growing faster than what is done. */
    boolean isLosing() {
        return windowMillis() >= MIN_WINDOW_MILLIS && perSecond(Sample::totalBytes) > perSecond(Sample::doneBytes);
    }

    private String timeLeft(long bytesPerSecond) {
        return ", " + ProgressLine.duration((double) leftBytes() / bytesPerSecond) + " left";
    }

    private long leftBytes() {
        return Math.max(0, samples.getLast().totalBytes - samples.getLast().doneBytes);
    }

    private long windowMillis() {
        return samples.getLast().millis - samples.getFirst().millis;
    }

    private long perSecond(ToLongFunction<Sample> bytes) {
        return (bytes.applyAsLong(samples.getLast()) - bytes.applyAsLong(samples.getFirst()))
                * 1000
                / Math.max(1, windowMillis());
    }

    private static String format(long bytesPerSecond) {
        return Units.size(bytesPerSecond) + "/s";
    }
}
