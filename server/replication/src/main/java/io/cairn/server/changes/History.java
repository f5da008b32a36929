package io.cairn.server.changes;

import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.wal.WalIdentity;

/**
 * The replication IDs of a WAL in the form that {@link Position}s have. It creates positions, and judges those of other
 * nodes and earlier times.
 *
 * <p><i>Immutable.</i>
 */
public final class History {
    private final long current;
    private final long[] formers; // newest first
    private final long[] ends;

    /** Creates the history with these IDs. */
    public History(WalIdentity identity) {
        this.current = hash(identity.id());
        this.formers = identity.formers().stream()
                .mapToLong(former -> hash(former.id()))
                .toArray();
        this.ends =
                identity.formers().stream().mapToLong(WalIdentity.Former::end).toArray();
    }

    /** The 64-bit FNV-1a hash. IDs are random, and case is ignored in them. */
    private static long hash(String id) {
        long hash = 0xCBF29CE484222325L;
        for (int i = 0; i < id.length(); i++) {
            hash = (hash ^ Character.toLowerCase(id.charAt(i))) * 0x100000001B3L;
        }
        return hash;
    }

    /** Returns the position at which the feed continues after the keys of a checkpoint. */
    public static Position after(AppliedState state) {
        return new History(state.identity()).at(state.offset(), state.streamDb());
    }

    /** Returns the position at an offset between two transactions. A negative database stands for none. */
    public Position at(long offset, int db) {
        return at(offset, db, false);
    }

    /** As its earlier ID the position names the oldest one that has the offset, or else the oldest that ended last. */
    Position at(long offset, int db, boolean isInTransaction) {
        int chosen = ends.length - 1;
        while (chosen > 0 && ends[chosen] < Math.min(offset, ends[0])) {
            chosen--;
        }
        return new Position(
                current,
                offset,
                Math.max(db, 0),
                isInTransaction,
                chosen < 0 ? 0 : formers[chosen],
                chosen < 0 ? -1 : ends[chosen]);
    }

    /** Whether this history has the same bytes as that of a position, up to its offset. */
    public boolean contains(Position position) {
        return commonEnd(position) == position.offset();
    }

    /** The offset up to which the bytes before a position are known to be those of this history, or -1. */
    long commonEnd(Position position) {
        long ofEarlier = Math.min(position.earlierEnd(), endOf(position.earlier()));
        return Math.min(position.offset(), Math.max(endOf(position.history()), ofEarlier));
    }

    /** Whether the position was created under one of these IDs. */
    boolean knows(Position position) {
        return endOf(position.history()) >= 0;
    }

    /** Whether the position is from a successor of this history that has everything up to an offset. */
    boolean isSucceededBy(Position position, long upTo) {
        return !knows(position) && position.earlier() == current && position.earlierEnd() >= upTo;
    }

    private long endOf(long id) {
        if (id == current) {
            return Long.MAX_VALUE;
        }
        for (int i = 0; i < formers.length; i++) {
            if (formers[i] == id) {
                return ends[i];
            }
        }
        return -1;
    }
}
