package io.cairn.server.backup;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.platform.Platform;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.Lines;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.backup.storage.Cancellation;
import io.cairn.server.backup.storage.DurableFiles;
import io.cairn.server.backup.storage.Storage;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The right of one server to write to an archive.
 *
 * <pre>
 *   OWNER, in the archive                   'cairn owner 1' LF 'token ' TOKEN LF 'server ' DESCRIPTION LF
 *   PROBE, in the archive                   'cairn probe 1' LF
 *   archive/owner, in the data directory    'cairn owner 1' LF ('token ' TOKEN LF)+
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The owner is the process whose random token is in {@code OWNER}. It checks that before it stores a file.
 *   <li>Without a claim, {@code OWNER} is only created if it does not exist, so one of two new servers is refused.
 *   <li>Each process replaces the token, so two copies of one data directory cannot both remain the owner.
 *   <li>The data directory records the old and the new token first, so a crash in between leaves it the owner.
 *   <li>A copy of a running owner's directory has its token, and is told apart by the {@link RunMark}. Where that cannot
 *       tell, the new process stores {@code PROBE} and waits. A running owner deletes that file.
 * </ul>
 *
 * <p>The owner remains the same after an upgrade, and when the archive or the data directory is moved after a
 * shutdown. After a power failure, it cannot tell its disk from a snapshot, so it waits 30 seconds for an answer to
 * its probe.
 *
 * <p><i>Thread-safe.</i>
 */
final class Ownership {
    private static final Logger LOG = LoggerFactory.getLogger(Ownership.class);
    private static final String FILE = "OWNER";
    private static final String KIND = "cairn owner";
    private static final int VERSION = 1;
    private static final String HEADER = KIND + " " + VERSION + "\n";
    private static final String PROBE = "PROBE";

    /** How often the owner looks for a probe. */
    static final long ANSWER_MILLIS = 5_000;

    /** How long a probe stays unanswered before the owner is taken for stopped. */
    static final long PROBE_MILLIS = 6 * ANSWER_MILLIS;

    private static final long POLL_MILLIS = 250;

    /** The archive is not this server's. Only an operator can change that, so a retry does not help. */
    static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    private record Owner(String token, String server) {}

    private final Storage storage;
    private final Path tokens;
    private final Path dataDir;
    private final Clock clock;
    private volatile String token = EngineOptions.randomId();

    /** @param workDir the archiver's directory, which is in the data directory */
    Ownership(Storage storage, Path workDir, Clock clock) {
        this.storage = storage;
        this.tokens = workDir.resolve("owner");
        this.dataDir = workDir.toAbsolutePath().normalize().resolveSibling("");
        this.clock = clock;
    }

    /**
     * Whether the archive belongs to this data directory; false if it has no owner.
     *
     * @throws IOException if it belongs to another one
     */
    boolean isRecorded() throws IOException {
        Owner owner = owner();
        if (owner != null && !ownTokens().contains(owner.token())) {
            throw belongsTo(owner);
        }
        return owner != null;
    }

    /** Fails if the process whose token this data directory has may still be running elsewhere. */
    void requireEnded(RunMark.Predecessor predecessor, Cancellation cancellation) throws IOException {
        if (predecessor == RunMark.Predecessor.COPIED) {
            throw refusal("belongs to the server whose data directory was copied to this one before it had shut down");
        }
        if (predecessor == RunMark.Predecessor.UNKNOWN && isProbeAnswered(cancellation)) {
            DurableFiles.write(tokens, HEADER); // the refusal outlasts that server
            throw refusal("belongs to a running server, of whose data directory this one is a copy");
        }
    }

    private boolean isProbeAnswered(Cancellation cancellation) throws IOException {
        LOG.info(
                "the last shutdown was not clean; checking that no other server writes to the archive seconds={}",
                PROBE_MILLIS / 1000);
        storage.put("cairn probe 1\n", PROBE);
        long started = clock.monotonicMillis();
        while (new ArchiveFile(storage, PROBE).exists()) {
            if (clock.monotonicMillis() - started >= PROBE_MILLIS) {
                storage.delete(PROBE);
                return false;
            }
            cancellation.check();
            try {
                Thread.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                throw new IOException("interrupted while waiting for the owner of the archive", e);
            }
        }
        return true;
    }

    /** Shows a process that has started on a copy of the data directory that this one is running, if it is the owner. */
    void answerProbe() throws IOException {
        if (new ArchiveFile(storage, PROBE).exists()) {
            Owner owner = owner();
            if (owner != null && owner.token().equals(token)) {
                storage.delete(PROBE);
            }
        }
    }

    /** Makes this process the owner of an archive that has none, or that belongs to this data directory. */
    void take(Cancellation cancellation) throws IOException {
        Owner before = owner();
        if (before != null && !ownTokens().contains(before.token())) {
            throw belongsTo(before);
        }
        cancellation.check();
        if (before != null) {
            replace(before);
            return;
        }
        // The token stays the same, because the request of a failed attempt may still arrive.
        DurableFiles.write(tokens, HEADER + "token " + token + "\n");
        storage.putIfAbsent(text(), FILE);
        require();
    }

    /** Makes this process the owner, replacing any previous owner. */
    void claim(Cancellation cancellation) throws IOException {
        Owner before = owner();
        cancellation.check();
        replace(before);
    }

    private void replace(@Nullable Owner before) throws IOException {
        String next = EngineOptions.randomId();
        String own = before != null && ownTokens().contains(before.token()) ? "token " + before.token() + "\n" : "";
        DurableFiles.write(tokens, HEADER + own + "token " + next + "\n");
        token = next;
        storage.put(text(), FILE);
    }

    private String text() {
        String server = Platform.CURRENT.hostName() + ":" + dataDir + " since " + Moments.text(clock.wallMillis());
        return HEADER + "token " + token + "\nserver " + server.replaceAll("[^ -~]", "?") + "\n";
    }

    /** Fails unless this process is the owner. */
    void require() throws IOException {
        Owner owner = owner();
        if (owner == null) {
            throw new RefusedException(
                    storage.describe("") + " has lost its file " + FILE + ": if the archive was emptied or"
                            + " replaced, run " + Archive.CLAIM_COMMAND + " to start a new history in it");
        }
        if (!owner.token().equals(token)) {
            throw belongsTo(owner);
        }
    }

    private IOException belongsTo(Owner owner) {
        return refusal("belongs to another server (" + owner.server() + ")");
    }

    /** The error for an archive that another server has written to. */
    IOException refusal(String evidence) {
        return new RefusedException("the archive " + storage.locate("") + " " + evidence + ": give this server its own"
                + " archive-dir or, if it replaces the other one, run " + Archive.CLAIM_COMMAND);
    }

    private @Nullable Owner owner() throws IOException {
        ArchiveFile file = new ArchiveFile(storage, FILE);
        try {
            Lines lines = Lines.parse(file, file.text(), KIND, VERSION);
            return new Owner(lines.one("token"), lines.one("server"));
        } catch (NoSuchFileException e) {
            return null;
        } catch (CorruptBackupException e) {
            return new Owner("", "unknown, because " + e.getMessage());
        }
    }

    private List<String> ownTokens() throws IOException {
        ArchiveFile file = ArchiveFile.local(tokens);
        try {
            return Lines.parse(file, file.text(), KIND, VERSION).all("token");
        } catch (NoSuchFileException | CorruptBackupException e) {
            return List.of(); // the caller then reports that the archive belongs to another server
        }
    }
}
