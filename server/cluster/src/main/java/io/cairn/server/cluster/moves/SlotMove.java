package io.cairn.server.cluster.moves;

import io.cairn.engine.entry.SlotRanges;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * The status of one atomic slot migration on either side, as reported by CLUSTER GETSLOTMIGRATIONS.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SlotMove {
    /** This node's side of the migration. */
    public enum Direction {
        IMPORT,
        EXPORT
    }

    /** The states of a migration, named as in Valkey. */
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
        /** Used by both sides. */
        FAILOVER_GRANTED,

        WAITING_FOR_ACK,
        RECEIVING_SNAPSHOT,
        WAITING_FOR_PAUSED,
        FAILOVER_REQUESTED,
        CLEANING_UP,

        SUCCESS,
        FAILED,
        CANCELLED;

        /** Returns whether this is a final state. */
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
     * Creates the status of a new migration.
     *
     * @param name a unique name of 40 characters
     * @param source the ID of the node that owns the slots
     * @param target the ID of the node that receives them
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

    /** Returns the migration's unique name. */
    public String name() {
        return name;
    }

    /** Returns this node's side of the migration. */
    public Direction direction() {
        return direction;
    }

    /** Returns the migrated slots, which must not be modified. */
    public BitSet slots() {
        return slots;
    }

    /** Returns the source node's ID. */
    public String source() {
        return source;
    }

    /** Returns the target node's ID. */
    public String target() {
        return target;
    }

    /** Returns the current state. */
    public State state() {
        return progress.state();
    }

    /** Returns the failure reason, or an empty string. */
    public String message() {
        return progress.message();
    }

    /** Advances to the given state, unless the migration has ended. */
    public void state(State next, long nowMillis) {
        end(next, "", nowMillis);
    }

    /** Advances to the given state with a message. Returns false and does nothing if the migration has ended. */
    public synchronized boolean end(State next, String message, long nowMillis) {
        if (progress.state().isEnd()) {
            return false;
        }
        progress = new Progress(next, message, nowMillis);
        return true;
    }

    /** Returns the time of the peer's last message. */
    public long ackMillis() {
        return ackMillis;
    }

    /** Records a message from the peer. */
    public void heard(long nowMillis) {
        ackMillis = nowMillis;
    }

    /**
     * Sets the source of the number of WAL bytes that are still to be sent. It is read on demand, since the sender may
     * be blocked.
     */
    public void unsentBytes(LongSupplier bytes) {
        unsentBytes = bytes;
    }

    /** Returns the start time. */
    long createdMillis() {
        return createdMillis;
    }

    /** Returns the time of the last state change. */
    long sinceMillis() {
        return progress.sinceMillis();
    }

    /** See {@link #unsentBytes(LongSupplier)}. */
    long unsentBytes() {
        return unsentBytes.getAsLong();
    }

    /** Formats the slots as Valkey does: {@code 10-11 13-13}. */
    String ranges() {
        StringBuilder ranges = new StringBuilder();
        for (int from = slots.nextSetBit(0); from >= 0; ) {
            int end = slots.nextClearBit(from);
            ranges.append(ranges.isEmpty() ? "" : " ").append(from).append('-').append(end - 1);
            from = slots.nextSetBit(end);
        }
        return ranges.toString();
    }

    /** Returns the first and last slot of each range, as command arguments. */
    List<String> bounds() {
        return List.of(ranges().split("[ -]"));
    }

    @Override
    public String toString() {
        return direction + " " + name + " slots=" + SlotRanges.text(slots) + " " + state();
    }
}
