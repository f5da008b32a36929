package io.cairn.server.backup;

import io.cairn.platform.Platform;
import io.cairn.platform.files.StateFile;
import io.cairn.server.backup.storage.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * The file {@code archive/running}, which exists from when a process acquires the archive until it shuts down. A process
 * that finds it has started either after a crash or on a copy of a running server's directory.
 *
 * <pre>
 *   INODE ' ' DEVICE ' ' BOOT-ID LF    ; the first two are those of the file's directory
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class RunMark {
    /** What is known about the process that last archived from this data directory. */
    enum Predecessor {
        /** It has shut down, or has crashed in this very directory, or there was none. */
        ENDED,
        /** It was running when its directory was copied, file by file, to this one. */
        COPIED,
        /** The machine has restarted, or this is a snapshot of its file system, and it may still be running. */
        UNKNOWN
    }

    private final Path workDir;
    private final Path file;
    private final String bootId;

    RunMark(Path workDir, String bootId) {
        this.workDir = workDir;
        this.file = workDir.resolve("running");
        this.bootId = bootId;
    }

    Predecessor predecessor() throws IOException {
        String found = new StateFile(file).read(StandardCharsets.ISO_8859_1);
        String own = text();
        if (found == null || found.equals(own)) {
            return Predecessor.ENDED;
        }
        return found.startsWith(own.substring(0, own.indexOf(' ') + 1)) ? Predecessor.UNKNOWN : Predecessor.COPIED;
    }

    void create() throws IOException {
        DurableFiles.write(file, text());
    }

    void delete() throws IOException {
        new StateFile(file).delete();
    }

    private String text() throws IOException {
        Map<String, Object> unix = Platform.CURRENT.hasInodes()
                ? Files.readAttributes(workDir, "unix:ino,dev")
                : Map.of("ino", 0, "dev", 0);
        return unix.get("ino") + " " + unix.get("dev") + " " + bootId + "\n";
    }
}
