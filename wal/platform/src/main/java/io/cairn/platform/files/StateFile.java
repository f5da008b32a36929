package io.cairn.platform.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.platform.Platform;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A small file that is replaced as a whole, by writing a temporary file beside it and renaming that.
 *
 * <p>After a crash or a failure of a durable write, the file has either its old or its new content, and the temporary
 * file may remain. Writes to the same file must not overlap. The owner defines the format, and may use one of these:
 *
 * <pre>
 *   text   := ( line LF )* crc32c LF      in hexadecimal, see {@link #withChecksum}
 *   binary := magic(4) body crc32c(4)     see {@link #writeBinary}
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param suffix what the name of the temporary file adds to that of the file
 */
public record StateFile(Path path, String suffix) {
    /** Writes the new content to the temporary file, or to a stream. It need not sync. */
    @FunctionalInterface
    public interface Content<T> {
        void writeTo(T target) throws IOException;
    }

    /** A file whose temporary file ends in {@code .new}. */
    public StateFile(Path path) {
        this(path, ".new");
    }

    /** The file that is written first. */
    public Path temporary() {
        return path.resolveSibling(path.getFileName() + suffix);
    }

    /** Returns the text, or null if there is no file. Corrupt bytes are decoded too. */
    public @Nullable String read(Charset charset) throws IOException {
        try {
            return new String(Files.readAllBytes(path), charset);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /** Whether the text on the disk, not in the page cache, passes its checksum. A missing file does not. */
    public boolean isIntact() throws IOException {
        try (InputStream in = LocalFiles.readUncached(path)) {
            return verified(new String(in.readAllBytes(), ISO_8859_1)) != null;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Replaces the file durably with a text in UTF-8. */
    public void write(String text) throws IOException {
        write(temporary -> Files.write(temporary, text.getBytes(UTF_8)), () -> {});
    }

    /**
     * Replaces the file durably.
     *
     * @param beforeRename runs once the temporary file is durable; until then, a failure leaves the old content
     */
    public void write(Content<Path> content, Runnable beforeRename) throws IOException {
        DiskCalls.sync(temporary(), () -> {
            content.writeTo(temporary());
            Platform.CURRENT.sync(temporary());
        });
        beforeRename.run();
        Files.move(temporary(), path, StandardCopyOption.ATOMIC_MOVE);
        LocalFiles.sync(path.resolveSibling(""));
    }

    /** Replaces the file without a sync, so a power failure may corrupt it. */
    public void writeUnsynced(Content<OutputStream> content) throws IOException {
        try {
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(temporary()))) {
                content.writeTo(out);
            }
            Files.move(temporary(), path, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary());
        }
    }

    /** Replaces the file in the binary format, without a sync. The trailer follows the checksum. */
    public void writeBinary(int magic, Content<DataOutputStream> body, byte... trailer) throws IOException {
        writeUnsynced(file -> {
            CRC32C checksum = new CRC32C();
            DataOutputStream out = new DataOutputStream(new CheckedOutputStream(file, checksum));
            out.writeInt(magic);
            body.writeTo(out);
            out.writeInt((int) checksum.getValue());
            out.write(trailer);
        });
    }

    /** Deletes the file durably if it exists. */
    public void delete() throws IOException {
        if (Files.deleteIfExists(path)) {
            LocalFiles.sync(path.resolveSibling(""));
        }
    }

    /** Appends the line with the checksum to complete lines of ISO 8859-1. */
    public static String withChecksum(String lines) {
        return lines + Long.toHexString(checksum(lines)) + "\n";
    }

    /** Returns the lines before the checksum, or null if it is wrong. */
    public static @Nullable String verified(String text) {
        String lines = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
        return withChecksum(lines).equals(text) ? lines : null;
    }

    /** The unsigned CRC-32C of a text in ISO 8859-1. */
    public static long checksum(String text) {
        byte[] bytes = text.getBytes(ISO_8859_1);
        return Integer.toUnsignedLong(checksum(bytes, 0, bytes.length));
    }

    /** The CRC-32C of a range of bytes, whose end is exclusive. */
    public static int checksum(byte[] bytes, int from, int to) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, from, to - from);
        return (int) checksum.getValue();
    }

    @Override
    public String toString() {
        return path.toString();
    }

    /** Reads a file in the binary format. */
    public static final class BinaryInput extends DataInputStream {
        public BinaryInput(Path file) throws IOException {
            super(new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file)), new CRC32C()));
        }

        /** Reads and checks what precedes the body. */
        public void requireMagic(int magic) throws IOException {
            if (readInt() != magic) {
                throw new IOException("the file has an unknown format");
            }
        }

        /** Reads and checks what follows the body. */
        public void requireChecksum() throws IOException {
            int expected = (int) ((CheckedInputStream) in).getChecksum().getValue();
            if (readInt() != expected) {
                throw new IOException("the file has a wrong checksum");
            }
        }
    }
}
