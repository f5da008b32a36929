package io.cairn.engine.replay;

import io.cairn.engine.entry.JsonDialect;
import java.io.Closeable;
import java.io.IOException;

/**
 * The commands that a {@link Replay} executes: those of the node's own WAL, or of an archive.
 *
 * <p><i>Confined to the replay's thread.</i>
 */
public interface ReplayLog {
    /** Reads the log sequentially. */
    interface Reader extends Closeable {
        /** Returns the commands, which {@link #close} closes. */
        WalCommands commands();

        /** Returns the timestamp of the command that ends at a position. Positions must not decrease. */
        long millisAt(long position) throws IOException;
    }

    /** Opens a reader at the start of an atomic unit. */
    Reader open(long position) throws IOException;

    /** Returns the position after the last command, which may grow. */
    long end();

    /** Returns the JSON dialect of the unit that begins at a position. */
    JsonDialect dialectAt(long position);
}
