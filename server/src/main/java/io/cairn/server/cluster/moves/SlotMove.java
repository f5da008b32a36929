package io.cairn.server.cluster.moves;

import io.cairn.engine.entry.SlotRanges;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * One move of slots as CLUSTER GETSLOTMIGRATIONS tells of it, on either of its two sides.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SlotMove {
    /** Which side this node is. */
    public enum Direction {
        IMPORT,
        EXPORT
    }

    /** How far it has come, by the names of Valkey. */
    public enum State {
        CONNECTING,
        SENDING_AUTH_COMMAND,
        READING_AUTH_RESPONSE,
        SENDING_ESTABLISH_COMMAND,
        READING_ESTABLISH_RESPONSE,
        WAITING_TO_SNAPSHOT,
        SNAPSHOTTING,
        REPLICATING,
        WAITING_TO_PAUSE,
        FAILOVER_PAUSED,
        /** Both sides have it. */
        FAILOVER_GRANTED,

        WAITING_FOR_ACK,
        RECEIVING_SNAPSHOT,
        WAITING_FOR_PAUSED,
        FAILOVER_REQUESTED,
        CLEANING_UP,

        SUCCESS,
        FAILED,
        CANCELLED;

        /** Whether nothing follows. */
        public boolean isEnd() {
            return compareTo(SUCCESS) >= 0;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private record Progress(State state, String message, long sinceMillis) {}

    private final String name;
    private final Direction direction;
    private final BitSet slots;
    private final String source;
    private final String target;
    private final long createdMillis;
    private volatile Progress progress;
    private volatile long ackMillis;
    private volatile LongSupplier unsentBytes = () -> 0;

    /**
     * A move that begins.
     *
     * @param name 40 characters, its own
     * @param source id of the node that has the slots
     * @param target id of the node that gets them
     */
    public SlotMove(
            String name, Direction direction, BitSet slots, String source, String target, State state, long nowMillis) {
        this.name = name;
        this.direction = direction;
        this.slots = (BitSet) slots.clone();
        this.source = source;
        this.target = target;
        this.createdMillis = nowMillis;
        this.ackMillis = nowMillis;
        this.progress = new Progress(state, "", nowMillis);
    }

    /** Its name. */
    public String name() {
        return name;
    }

    /** Which side this node is. */
    public Direction direction() {
        return direction;
    }

    /** What moves; must not be changed. */
    public BitSet slots() {
        return slots;
    }

    /** Id of the node that has, or had, the slots. */
    public String source() {
        return source;
    }

    /** Id of the node that gets them. */
    public String target() {
        return target;
    }

    /** How far it has come. */
    public State state() {
        return progress.state();
    }

    /** Why it has failed; empty if it has not. */
    public String message() {
        return progress.message();
    }

    /** Goes on, unless it has ended. */
    public void state(State next, long nowMillis) {
        end(next, "", nowMillis);
    }

    /** Ends, or goes on to, a state and says why; whether it had not ended before. */
    public synchronized boolean end(State next, String message, long nowMillis) {
        if (progress.state().isEnd()) {
            return false;
        }
        progress = new Progress(next, message, nowMillis);
        return true;
    }

    /** When the other side was heard. */
    public long ackMillis() {
        return ackMillis;
    }

    /** The other side was heard. */
    public void heard(long nowMillis) {
        ackMillis = nowMillis;
    }

    /** Sets the source of the number of WAL bytes that are still to be sent. It is read on demand, since the sender may be blocked. */
    public void unsentBytes(LongSupplier bytes) {
        unsentBytes = bytes;
    }

    /** When it began. */
    long createdMillis() {
        return createdMillis;
    }

    /** When its state last changed. */
    long sinceMillis() {
        return progress.sinceMillis();
    }

    /** See {@link #unsentBytes(LongSupplier)}. */
    long unsentBytes() {
        return unsentBytes.getAsLong();
    }

    /** Its slots as Valkey writes them: {@code 10-11 13-13}. */
    String ranges() {
        StringBuilder ranges = new StringBuilder();
        for (int from = slots.nextSetBit(0); from >= 0; ) {
            int end = slots.nextClearBit(from);
            ranges.append(ranges.isEmpty() ? "" : " ").append(from).append('-').append(end - 1);
            from = slots.nextSetBit(end);
        }
        return ranges.toString();
    }

    /** The same as words: first and last slot of each range. */
    List<String> bounds() {
        return List.of(ranges().split("[ -]"));
    }

    @Override
    public String toString() {
        return direction + " " + name + " slots=" + SlotRanges.text(slots) + " " + state();
    }
}
