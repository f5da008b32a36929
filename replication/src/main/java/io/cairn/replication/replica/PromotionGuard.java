package io.cairn.replication.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.engine.Engine;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.files.StateFile;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@code replicaof} that predates a promotion from discarding writes after a restart.
 *
 * <p>A manual promotion first records every primary that the process has had, because the configuration may name any of
 * them. A node that restarts as a replica of one of them is <i>guarded</i>: it follows only a primary that has all of its
 * writes. Replication IDs cannot replace the record, because a stale server that was restarted looks like a successor.
 *
 * <pre>
 *   PROMOTED := 'cairn-promoted 1' LF ( host ' ' port LF )* crc LF      the CRC32C of all before it, in hexadecimal
 * </pre>
 *
 * <p>A file that cannot be read stands for every primary. It is deleted when the node has followed a primary, is told to,
 * or starts with another {@code replicaof} or none.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PromotionGuard {
    private static final Logger LOG = LoggerFactory.getLogger(PromotionGuard.class);
    private static final String FILE = "PROMOTED";
    private static final String HEADER = "cairn-promoted 1\n";

    private final Engine engine;
    private final StateFile file;
    private final Set<String> primaries = new LinkedHashSet<>(); // guarded by this
    private volatile boolean isGuarded;
    private boolean isPromoting; // guarded by this

    /** Creates the state of a node that is not guarded. */
    public PromotionGuard(Engine engine) {
        this.engine = engine;
        this.file = new StateFile(engine.options().directory().resolve(FILE));
    }

    /** Called when the node starts as a replica of its configured primary. */
    public synchronized void restarted(String host, int port) {
        primaries.add(line(host, port));
        isGuarded = port != 0 && isRecorded(line(host, port)); // with port 0, a node only waits to be given a role
        if (!isGuarded) {
            clear();
        }
    }

    /** Called when the node is told to follow a primary, which may discard its writes. */
    public synchronized void demoted(String host, int port) {
        primaries.add(line(host, port));
        clear();
    }

    /**
     * Called before a manual promotion, which must not take place if this fails. Either {@link #promoted} or
     * {@link #refused} follows.
     */
    public synchronized void promoting() {
        if (primaries.isEmpty()) {
            return;
        }
        isPromoting = true;
        try {
            file.write(StateFile.withChecksum(HEADER + String.join("", primaries)));
        } catch (IOException e) {
            throw new StorageException("cannot record the promotion in " + file + ": " + e.getMessage(), e);
        }
    }

    /** Called when the node has become a primary. Only a manual promotion of a former replica leaves a record. */
    public synchronized void promoted(boolean isManual) {
        isPromoting = false;
        isGuarded = false;
        if (!isManual || primaries.isEmpty()) {
            clear();
        }
    }

    /** Called when a promotion has failed. A replica keeps a record only while it is guarded. */
    public synchronized void refused() {
        if (isPromoting && !isGuarded) {
            clear();
        }
        isPromoting = false;
    }

    /** Deletes the record. A failure is only logged, because a record that remains discards nothing. */
    public synchronized void clear() {
        isGuarded = false;
        try {
            file.delete();
        } catch (IOException e) {
            LOG.warn("cannot delete the record of the last promotion file={}", file, e);
        }
    }

    /** Whether the configured primary has yet to show that it has all writes of this node. */
    public boolean isGuarded() {
        return isGuarded;
    }

    /** Called when a link has synchronized. It leaves the record of a concurrent promotion alone. */
    synchronized void followed() {
        if (isGuarded && !isPromoting) {
            clear();
        }
        isGuarded = false;
    }

    /** Whether this node may synchronize with a primary that has reported these IDs, if any, and this offset. */
    boolean permits(@Nullable WalIdentity ids, long offset) {
        return !isGuarded || engine.offset() == 0 || (ids != null && engine.isContinuedBy(ids, offset));
    }

    /** The cause and both remedies while the node is guarded, and otherwise null. */
    @Nullable
    String refusal(String host, int port) {
        return isGuarded
                ? "this node was promoted after its replicaof was set, and that primary may lack its writes. To keep them,"
                        + " run REPLICAOF NO ONE and remove replicaof from the configuration. To discard them, run REPLICAOF "
                        + line(host, port).strip()
                : null;
    }

    private boolean isRecorded(String line) {
        try {
            String text = file.read(ISO_8859_1);
            if (text == null) {
                return false;
            }
            String content = StateFile.verified(text);
            if (content != null && content.startsWith(HEADER)) {
                return content.contains("\n" + line);
            }
            LOG.warn(
                    "the record of the last promotion is corrupt or too new, and applies to any primary file={}", file);
        } catch (IOException e) {
            LOG.warn("the record of the last promotion is unreadable, and applies to any primary file={}", file, e);
        }
        return true;
    }

    private static String line(String host, int port) {
        return host.toLowerCase(Locale.ROOT).replaceAll("[^!-~]", "?") + " " + port + "\n";
    }
}
