package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.wal.Wal;
import java.io.IOException;

/**
 * Tells whether a node that is ahead of another one has more writes, or only more heartbeats and messages.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LaterWrites {
    private static final long MAX_BYTES = 1 << 20;

    private LaterWrites() {}

    /** Returns false only if the WAL shows that nothing after an offset changes data. It reads at most 1 MiB. */
    public static boolean mayExist(Wal wal, long offset) throws IOException {
        long end = wal.end();
        if (offset >= end) {
            return false;
        }
        if (offset < wal.start() || end - offset > MAX_BYTES) {
            return true;
        }
        try (WalCommands commands = WalCommands.of(wal.reader(offset))) {
            while (commands.position() < end) {
                byte[][] args = commands.next();
                if (args == null
                        || (ControlCommand.of(args) == ControlCommand.OTHER && !ControlCommand.isMessage(args))) {
                    return true;
                }
            }
            return false;
        } catch (ProtocolException e) {
            return true; // The offset is within a command.
        }
    }
}
