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

/**
 * The right of one server to write to an archive.
 *
 * <pre>
 *   OWNER, in the archive                   'cairn owner 1' LF 'token ' TOKEN LF 'server ' DESCRIPTION LF
 *   archive/owner, in the data directory    'cairn owner 1' LF ('token ' TOKEN LF)+
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The owner is the process whose random token is in {@code OWNER}. It checks that before it stores a file.
 *   <li>Each process replaces the token, so two copies of one data directory cannot both remain the owner.
 *   <li>The data directory records the old and the new token first, so a crash in between leaves it the owner.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
final class Ownership {
    private static final String FILE = "OWNER";
    private static final String KIND = "cairn owner";
    private static final int VERSION = 1;
    private static final String HEADER = KIND + " " + VERSION + "\n";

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

    /** Makes this process the owner, replacing any previous owner. */
    void take(Cancellation cancellation) throws IOException {
        Owner before = owner();
        cancellation.check();
        String next = EngineOptions.randomId();
        String own = before != null && ownTokens().contains(before.token()) ? "token " + before.token() + "\n" : "";
        DurableFiles.write(tokens, HEADER + own + "token " + next + "\n");
        token = next;
        String server = Platform.CURRENT.hostName() + ":" + dataDir + " since " + Moments.text(clock.wallMillis());
        storage.put(HEADER + "token " + next + "\nserver " + server.replaceAll("[^ -~]", "?") + "\n", FILE);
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
