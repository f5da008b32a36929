package io.cairn.platform.files;

import io.cairn.platform.Platform;
import io.cairn.platform.SystemError;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The file operations that {@link Files} lacks: durable writes, uncached reads and recursive deletion.
 *
 * <p><i>Immutable.</i>
 */
public final class LocalFiles {
    private static final int READ_BYTES = 256 << 10;

    /** The new content of a file that is being replaced. */
    @FunctionalInterface
    public interface Content {
        /** Creates or overwrites the temporary file, and sets its attributes. It need not sync. */
        void writeTo(Path temporary) throws IOException;
    }

    private LocalFiles() {}

    /** Syncs a file or a directory. */
    public static void sync(Path path) throws IOException {
        DiskCalls.sync(path, () -> Platform.CURRENT.sync(path));
    }

    /** Creates or overwrites a file and syncs it, but not its directory. */
    public static void write(Path file, byte[] content) throws IOException {
        DiskCalls.sync(file, () -> writeAndSync(file, content));
    }

    private static void writeAndSync(Path file, byte[] content) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }

    /** Replaces or creates a small file with the given bytes; see {@link #replace(Path, String, Content, Runnable)}. */
    public static void replace(Path file, String suffix, byte[] content) throws IOException {
        replace(file, suffix, temporary -> Files.write(temporary, content), () -> {});
    }

    /**
     * Replaces or creates a small file atomically and durably: writes a temporary file beside it, syncs that, renames
     * it, and syncs the directory. After a crash or a failure, the file has either its old or its new content, and the
     * temporary file may remain. Calls for the same file must not overlap.
     *
     * @param suffix what the name of the temporary file adds to that of the file
     * @param beforeRename runs once the temporary file is durable; until then, a failure leaves the old content
     */
    public static void replace(Path file, String suffix, Content content, Runnable beforeRename) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + suffix);
        DiskCalls.sync(temporary, () -> {
            content.writeTo(temporary);
            Platform.CURRENT.sync(temporary);
        });
        beforeRename.run();
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        sync(file.resolveSibling(""));
    }

    /** Whether a direct read of an existing file succeeds. */
    public static boolean allowsDirectReads(Path path) {
        try (OpenFile file = UncachedFile.open(path)) {
            return file instanceof UncachedFile && file.read(ByteBuffer.allocate(1), 0) > 0;
        } catch (IOException e) {
            return false; // some file systems refuse only the read
        }
    }

    /** Opens a file for sequential reads that bypass the page cache where the file system allows it. */
    public static InputStream readUncached(Path path) throws IOException {
        OpenFile file = UncachedFile.open(path);
        InputStream unbuffered = new InputStream() {
            private long position;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int read = length == 0 ? 0 : file.read(ByteBuffer.wrap(into, offset, length), position);
                position += Math.max(0, read);
                return read;
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
        return new BufferedInputStream(unbuffered, READ_BYTES);
    }

    /** Whether a file on the disk has exactly the given content. A missing file or an unreadable sector does not. */
    public static boolean hasContent(Path file, byte[] expected) throws IOException {
        try (InputStream in = readUncached(file)) {
            return Arrays.equals(in.readNBytes(expected.length + 1), expected);
        } catch (IOException e) {
            if (SystemError.isDataLoss(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Deletes a file, or a directory with its contents, if it exists. */
    public static void deleteRecursively(Path path) throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        try (Stream<Path> walk = Files.walk(path)) {
            for (Path each : walk.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(each);
            }
        }
    }
}
