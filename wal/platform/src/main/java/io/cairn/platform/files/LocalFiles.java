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
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The file operations that {@link Files} lacks: durable writes, uncached reads, private directories and recursive deletion.
 *
 * <p><i>Immutable.</i>
 */
public final class LocalFiles {
    private static final int READ_BYTES = 256 << 10;

    private LocalFiles() {}

    /**
     * Like {@link Files#createDirectories}, but only the owner and the group can access the new directories, whatever
     * the umask. Java cannot set the umask, and a server does not always start from the launcher.
     */
    public static Path createDirectories(Path path) throws IOException {
        return Files.createDirectories(path, mode(path, "rwxrwx---"));
    }

    /** Opens a file for writing from its start. If it is new, only the owner and the group can access it. */
    public static FileChannel create(Path file) throws IOException {
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE),
                mode(file, "rw-rw----"));
    }

    /** The attributes of a new file with at most these permissions; none on a file system without them. */
    private static FileAttribute<?>[] mode(Path path, String permissions) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }

    /** Syncs a file or a directory. */
    public static void sync(Path path) throws IOException {
        DiskCalls.sync(path, () -> Platform.CURRENT.sync(path));
    }

    /** Creates or overwrites a file and syncs it, but not its directory. */
    public static void write(Path file, byte[] content) throws IOException {
        DiskCalls.sync(file, () -> writeAndSync(file, content));
    }

    private static void writeAndSync(Path file, byte[] content) throws IOException {
        try (FileChannel channel = create(file)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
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
