package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A summary of the WAL after some position, for a node that must roll it back.
 *
 * <p><i>Immutable.</i>
 *
 * @param position the last atomic unit boundary at or before the requested position
 * @param db the database that the stream has selected there, or -1 for none
 * @param unchangedTo the offset up to which the tail changes no data
 * @param hasCommittedWrites whether the tail records that replicas have confirmed one of its writes
 */
public record WalTail(long position, int db, long unchangedTo, boolean hasCommittedWrites) {
    /** Receives the clients' writes in WAL order. */
    public interface Changes {
        /** Receives the commands of one atomic unit, each with its database. */
        void unit(List<Change> commands) throws IOException;
    }

    /** A command that changes data. */
    public record Change(int db, byte[][] args) {}

    /**
     * Reads the WAL from {@code position} to its end. A unit that spans the position belongs to the tail.
     *
     * @throws ProtocolException if the WAL contains something that is not a command
     */
    public static WalTail read(Wal wal, long position, Changes changes) throws IOException {
        long reached = wal.boundaryBefore(position);
        StreamState stream = new StreamState(wal.streamDbAt(reached));
        int dbReached = stream.db();
        boolean isChanged = false;
        long unchangedTo = -1;
        long committed = 0;
        long unitStart = reached;
        List<Change> unit = new ArrayList<>();
        try (WalCommands commands = WalCommands.of(wal.reader(reached))) {
            for (byte[][] args = commands.next(); args != null; args = commands.next()) {
                if (stream.advance(args) == ControlCommand.OTHER && !ControlCommand.isMessage(args)) {
                    isChanged = true;
                    if (!ControlCommand.isClusterInternal(args)) {
                        unit.add(new Change(stream.db(), args));
                    }
                }
                committed = Math.max(committed, UnconfirmedTail.offsetIn(args, commands.position()));
                if (stream.isWithinUnit()) {
                    continue;
                }
                if (commands.position() <= position) {
                    reached = commands.position();
                    dbReached = stream.db();
                } else if (isChanged) {
                    unchangedTo = unchangedTo < 0 ? unitStart : unchangedTo;
                    if (!unit.isEmpty()) {
                        changes.unit(unit);
                    }
                }
                isChanged = false;
                unit.clear();
                unitStart = commands.position();
            }
            return new WalTail(
                    reached,
                    dbReached,
                    unchangedTo < 0 ? commands.position() : unchangedTo,
                    unchangedTo >= 0 && committed > unchangedTo);
        }
    }
}
