package io.cairn.server.command;

import org.jspecify.annotations.Nullable;

/**
 * The state of a keyspace scan between two calls.
 *
 * <p>A scan follows the order of the names, so a writer of ascending names could stay ahead of it forever. Its step
 * therefore doubles each time it has examined as many keys as the database has held at most. It then overtakes the
 * writers, with a step of a few times the keys that they add between two calls. A scan that no writer prolongs keeps
 * the requested step.
 *
 * <p><i>Immutable.</i>
 *
 * @param lastKey the last key that was examined
 * @param examinedKeys the number of keys that all calls have examined
 * @param peakKeys the largest size of the database that a call has seen
 */
public record ScanPosition(byte[] lastKey, long examinedKeys, long peakKeys) {
    /** The number of keys that a call with this COUNT examines. The position is null at the start of a scan. */
    public static long step(@Nullable ScanPosition from, long count, long databaseKeys) {
        long doublings = from == null ? 0 : from.examinedKeys / Math.max(from.peakKeys, Math.max(1, databaseKeys));
        return doublings < Long.numberOfLeadingZeros(count) ? count << doublings : Long.MAX_VALUE;
    }

    /** The position after a call that has examined {@code step} keys. */
    public static ScanPosition after(@Nullable ScanPosition from, byte[] lastKey, long step, long databaseKeys) {
        return from == null
                ? new ScanPosition(lastKey, step, databaseKeys)
                : new ScanPosition(lastKey, from.examinedKeys + step, Math.max(from.peakKeys, databaseKeys));
    }
}
