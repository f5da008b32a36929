package io.cairn.server.inspect;

import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.engine.inspect.WalFollower;
import io.cairn.replication.QuorumFile;
import io.cairn.wal.CorruptWalException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the commands in the WAL of a data directory are committed. It reads ahead to the
 * {@linkplain io.cairn.engine.replay.UnconfirmedTail#marker markers} in which a primary records its committed offset.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CommitMarkers implements Closeable {
    private final Path directory;
    private boolean isSynchronous;
    private @Nullable WalFollower ahead;
    private boolean isAtCorruption;
    private long committed;

    CommitMarkers(Path directory) throws IOException {
        this.directory = directory;
        refresh();
    }

    /**
     * Checks again whether the node's writes wait for replicas; if they do not, every write counts as committed. Also reads
     * to the end of the WAL, so as not to fall behind retention while a filter selects nothing.
     */
    void refresh() throws IOException {
        try {
            isSynchronous = QuorumFile.isSynchronous(directory);
        } catch (IOException e) {
            isSynchronous = true; // The WAL of a damaged directory is still worth reading, and only its markers count.
        }
        if (ahead != null) {
            readUntil(Long.MAX_VALUE, committed);
        }
    }

    /** Whether a command is known to be committed. Commands must be passed in their order. */
    boolean cover(LoggedCommand command) throws IOException {
        if (isSynchronous) {
            readUntil(command.end(), command.end());
        }
        return !isSynchronous || committed >= command.end();
    }

    /** A failure only hides later markers. The reader of the commands reports it, once it has printed what precedes it. */
    private void readUntil(long wanted, long from) throws IOException {
        try {
            while (!isAtCorruption && committed < wanted) {
                if (ahead == null) {
                    WalFollower.Range rest = new WalFollower.Range(from, Long.MAX_VALUE, 0, Long.MAX_VALUE);
                    ahead = WalFollower.open(directory, rest, notice -> {});
                }
                LoggedCommand next = ahead.next();
                if (next == null) {
                    return;
                }
                if (next.name().equals("PING") && next.firstArgument().matches("[0-9]{1,18}")) {
                    committed = Math.max(committed, Long.parseLong(next.firstArgument()));
                }
            }
        } catch (IOException e) {
            isAtCorruption = e instanceof CorruptWalException;
            close();
        }
    }

    @Override
    public void close() throws IOException {
        if (ahead != null) {
            ahead.close();
            ahead = null;
        }
    }
}
