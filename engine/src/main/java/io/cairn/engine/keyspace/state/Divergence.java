package io.cairn.engine.keyspace.state;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that a replica's data differs from its primary's, because it skipped commands that succeeded on the primary
 * but failed here. A JSON command that may have had another effect there is recorded likewise, but not skipped.
 *
 * <p>The first such command is recorded durably in a file next to the rows, before anything after it is applied. From
 * then on every failing command is skipped regardless of the configuration, so a restart replays the WAL to the same
 * result. The first skipped command replaces one that only may differ. A full resync removes the file together with the rows.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Divergence {
    /**
     * The first skipped command, or the first that may differ if none was skipped.
     *
     * @param offset the stream offset up to which the data is known to be right
     * @param command the command's name
     * @param reason the error reply
     */
    public record First(long offset, String command, String reason) {
        /** Returns whether the command failed, as opposed to having had an effect that may differ. */
        public boolean isSkipped() {
            return !reason.startsWith(MAY_DIFFER);
        }
    }

    /** Name of the file. */
    public static final String FILE = "diverged";

    private static final Logger LOG = LoggerFactory.getLogger(Divergence.class);
    private static final int MAX_LOGGED = 100;
    private static final String MAY_DIFFER = "the effect may differ on the ";

    private final @Nullable Path file;
    private final ValkeyIds valkeyIds;
    private final LongAdder errors = new LongAdder();
    private volatile @Nullable First first;

    /** Loads the record from the file if it exists. With a null file, nothing is persisted. */
    public Divergence(@Nullable Path file) throws IOException {
        this(file, new ValkeyIds());
    }

    /** Like {@link #Divergence(Path)}, for a keyspace that may follow Valkey. */
    public Divergence(@Nullable Path file, ValkeyIds valkeyIds) throws IOException {
        this.file = file;
        this.valkeyIds = valkeyIds;
        if (file != null && Files.exists(file)) {
            first = parse(Files.readString(file, StandardCharsets.UTF_8), file);
        }
    }

    private Divergence() {
        this.file = null;
        this.valkeyIds = new ValkeyIds();
    }

    /** Returns an instance for a keyspace whose rows are not persistent. */
    static Divergence unrecorded() {
        return new Divergence();
    }

    private static First parse(String line, Path file) throws IOException {
        String[] words = line.strip().split(" ", 3);
        if (words.length < 3 || !words[0].matches("[0-9]{1,18}")) {
            throw new IOException(
                    file + " does not contain an offset, a command and an error: delete it if the data is correct, or"
                            + " run a full resync of this node");
        }
        return new First(Long.parseLong(words[0]), words[1], words[2]);
    }

    /** Returns the streams that came from Valkey. */
    public ValkeyIds valkeyIds() {
        return valkeyIds;
    }

    /** Returns the first skipped command, or null if no divergence is known. */
    public @Nullable First first() {
        return first;
    }

    /** Returns whether the data is known to be wrong, and not only possibly different. */
    public boolean hasSkipped() {
        First known = first;
        return known != null && known.isSkipped();
    }

    /** Returns the number of commands skipped since the start. */
    public long errors() {
        return errors.sum();
    }

    /** Records that a command is being skipped. */
    public void skip(long offset, String command, String reason) {
        report("replicated command failed", offset, command, reason);
    }

    /** Records that a command has been applied, but may have had another effect on the named kind of primary. */
    public void differs(long offset, String command, String server, String difference) {
        String reason = MAY_DIFFER + server + " primary: " + difference;
        report(
                "replicated command was applied, but may have had another effect on the primary",
                offset,
                command,
                reason);
    }

    private void report(String message, long offset, String command, String reason) {
        errors.increment();
        String oneLine = reason.replaceAll("\\s+", " ");
        First known = first;
        First found = new First(known == null ? offset : known.offset(), command, oneLine);
        if (known == null || (found.isSkipped() && !known.isSkipped())) {
            record(found);
            first = found;
            LOG.error(
                    "this replica has diverged from its primary; REPLICAOF host port with the same or another primary"
                            + " starts a full resync offset={}",
                    offset);
        }
        if (errors.sum() <= MAX_LOGGED) {
            LOG.error("{} offset={} command={} reason=\"{}\"", message, offset, command, oneLine);
        }
    }

    private void record(First found) {
        Path to = file;
        if (to == null) {
            return;
        }
        String line = found.offset() + " " + found.command() + " " + found.reason() + "\n";
        try {
            new StateFile(to).write(line);
        } catch (IOException e) {
            throw new io.cairn.engine.rows.StorageException("failed to record the divergence", e);
        }
    }
}
