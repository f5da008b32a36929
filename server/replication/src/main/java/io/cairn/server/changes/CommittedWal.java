package io.cairn.server.changes;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.CommitHorizon;
import io.cairn.server.command.CommandException;
import io.cairn.wal.RecordCursor;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;

/**
 * What a node can give to consumers at one moment, and its judgement of their positions.
 *
 * <p>A position that the node does not have is a break only if the node is sure never to get it. A replica may not have heard
 * of a failover yet, and a candidate may still fetch the end of the WAL. Their consumers wait.
 *
 * <p><i>Immutable.</i>
 *
 * @param start the oldest offset from which the WAL is retained and intact
 * @param end the offset up to which it is committed and applied; it is below the start if that is unknown
 * @param isCatchingUp whether committed bytes are waiting to be applied
 * @param isLimited whether its writes wait for replicas
 * @param isCurrent whether the node is a primary that can commit, or is connected to its primary
 */
record CommittedWal(
        Wal wal,
        WalIdentity identity,
        long start,
        long end,
        boolean isCatchingUp,
        boolean isReplica,
        boolean isLimited,
        boolean isCurrent) {
    /** Samples a node. It takes no lock. */
    static CommittedWal of(Engine engine, Replication replication) {
        while (true) {
            Keyspace keyspace = engine.keyspace();
            Wal wal = Wal.require(keyspace.wal());
            WalIdentity identity = wal.identity();
            boolean isReplica = engine.isReplica();
            long logged = wal.replicable();
            long horizon = replication.feeds().horizon().offset();
            long committed = Math.min(logged, horizon);
            long end = isReplica ? Math.min(committed, keyspace.applied()) : committed;
            CommittedOffset quorum = engine.context().committed();
            boolean isCurrent = isReplica
                    ? replication.link() != null && !replication.isLinkDown()
                    : !quorum.lacksReplicas() && !quorum.holdsAllReads();
            if (engine.keyspace() == keyspace && wal.identity().equals(identity) && engine.isReplica() == isReplica) {
                return new CommittedWal(
                        wal,
                        identity,
                        Math.max(wal.start(), wal.intactFrom()),
                        end,
                        end < committed,
                        isReplica,
                        horizon != CommitHorizon.UNLIMITED,
                        isCurrent && horizon != CommitHorizon.UNKNOWN);
            }
        }
    }

    /**
     * The offset up to which the WAL must be durable before a consumer gets a position. A quorum makes that unnecessary.
     * A part of a transaction waits for the whole transaction.
     */
    long syncNeeded(Position position) {
        return isLimited ? 0 : position.isInTransaction() ? end : Math.min(position.offset(), end);
    }

    /** Whether another sample judges positions alike, although it may have another start and end. */
    boolean isLike(CommittedWal other) {
        return wal == other.wal
                && identity.equals(other.identity)
                && isReplica == other.isReplica
                && isLimited == other.isLimited
                && isCurrent == other.isCurrent;
    }

    /**
     * The committed bytes after a position. While that is unknown, all bytes count. The lag is 0 only at the end of the
     * feed, and therefore at least 1 for a position that is ahead, within a transaction, or not admitted yet.
     */
    long lag(Position position, boolean isAdmitted) {
        boolean isAtEnd = isAdmitted && position.offset() == end && !position.isInTransaction();
        return isAtEnd ? 0 : Math.max(1, (end < start ? wal.end() : end) - position.offset());
    }

    /**
     * Returns whether a position is in this history, where it may be ahead of the end, or false if the node cannot tell yet.
     *
     * @throws CommandException if the feed cannot continue there
     */
    boolean admits(History history, Position position) throws IOException {
        long common = history.commonEnd(position);
        if (common == position.offset()) {
            if (common < start) {
                throw notRetained(history, "the position is no longer retained");
            }
            if (isReplica || !isCurrent || common <= wal.end()) {
                return true;
            }
            common = end; // a copy of a running machine has written under the same ID
        }
        boolean isCertain = isCurrent || (!isLimited && history.knows(position));
        if (!isCertain || ((isReplica || isLimited) && history.isSucceededBy(position, end))) {
            return false;
        }
        if (common < start) {
            throw notRetained(history, "the history of the position is not retained, or the data has been replaced");
        }
        if (common > end) {
            return false;
        }
        throw new CommandException("DIVERGED " + at(history, common) + " is the last common position; the "
                + (position.offset() - common) + " bytes of WAL that followed it have been discarded");
    }

    private CommandException notRetained(History history, String reason) throws IOException {
        return new CommandException("NOTRETAINED " + at(history, start) + " is the oldest position; " + reason);
    }

    /** Returns the position at an offset between two transactions. */
    Position at(History history, long offset) throws IOException {
        long boundary = wal.boundaryBefore(offset);
        Position before = history.at(boundary, wal.streamDbAt(boundary));
        if (boundary == offset) {
            return before;
        }
        try (RecordCursor records = wal.cursor(boundary)) {
            ChangeCursor cursor = new ChangeCursor(records, before, offset);
            while (cursor.next() != ChangeCursor.Step.END) {
                // Only the selected database is needed.
            }
            return history.at(offset, cursor.db());
        }
    }
}
