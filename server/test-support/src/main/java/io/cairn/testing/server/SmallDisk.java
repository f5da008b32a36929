package io.cairn.testing.server;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A private in-memory file system that a test fills and enlarges. The test is skipped if mounting is not permitted.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class SmallDisk implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SmallDisk.class);
    private static final int CHUNK_BYTES = 64 << 10;

    private final Path root;

    private SmallDisk(Path root) {
        this.root = root;
    }

    /** Mounts one at a path, with a size as {@code mount} takes it. */
    public static SmallDisk mount(Path root, String size) throws IOException {
        Files.createDirectories(root);
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", root.toString()),
                "no right to mount a small file system, so no disk to fill");
        return new SmallDisk(root);
    }

    /** Where it is. */
    public Path root() {
        return root;
    }

    /** Gives it another size. */
    public void resize(String size) throws IOException {
        assertTrue(run("mount", "-o", "remount,size=" + size, root.toString()), "remount");
    }

    /** Leaves so many bytes for others: a file of its own takes the rest. */
    public void leave(long bytes) throws IOException {
        Path file = root.resolve("ballast");
        Files.deleteIfExists(file);
        byte[] piece = new byte[CHUNK_BYTES];
        try (OutputStream out = Files.newOutputStream(file)) {
            for (long left = Files.getFileStore(root).getUsableSpace() - bytes; left > 0; left -= piece.length) {
                out.write(piece, 0, (int) Math.min(left, piece.length));
            }
        }
    }

    private static boolean run(String... command) throws IOException {
        Process process;
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            return false; // no such program
        }
        try {
            String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int status = process.waitFor();
            if (status != 0) {
                LOG.info("command failed command={} said=\"{}\"", List.of(command), said.strip());
            }
            return status == 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted in " + command[0]);
        }
    }

    /** Takes it away with all that is on it, even if a process that ends has files open there. */
    @Override
    public void close() throws IOException {
        run("umount", "-l", root.toString());
    }
}
