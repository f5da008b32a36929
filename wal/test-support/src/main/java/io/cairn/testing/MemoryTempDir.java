package io.cairn.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Creates a temporary directory in {@code /dev/shm}, where a sync costs nothing. It is for tests that sync thousands of
 * small files and do not test the disk. If that file system is missing or small, as in most containers, the directory is
 * an ordinary one.
 *
 * <p><i>Immutable.</i>
 */
public final class MemoryTempDir implements TempDirFactory {
    private static final Path MEMORY = Path.of("/dev/shm");
    private static final long FREE_BYTES_MIN = 2L << 30;
    private static final String PREFIX = "cairn-test-";

    /** Called by JUnit. */
    public MemoryTempDir() {}

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context) throws IOException {
        boolean isUsable =
                Files.isWritable(MEMORY) && Files.getFileStore(MEMORY).getUsableSpace() >= FREE_BYTES_MIN;
        return isUsable ? Files.createTempDirectory(MEMORY, PREFIX) : Files.createTempDirectory(PREFIX);
    }
}
