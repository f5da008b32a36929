package io.cairn.server.backup.storage;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * SHA-256 checksums, which name the files of an archive.
 *
 * <p><i>Immutable.</i>
 */
public final class Checksums {
    private static final int BUFFER_BYTES = 256 << 10;

    private Checksums() {}

    /** Called after each chunk, so that the caller can throttle. */
    public interface Pace {
        /** Does not throttle. */
        Pace FAST = bytes -> {};

        /** Reports the number of bytes read. */
        void read(int bytes) throws IOException;
    }

    public static String of(String text) {
        return HexFormat.of().formatHex(digest().digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    public static String of(ArchiveFile file, Pace pace) throws IOException {
        return copy(file, OutputStream.nullOutputStream(), pace);
    }

    /** Copies a file; returns the checksum of the bytes copied. */
    public static String copy(ArchiveFile file, OutputStream to, Pace pace) throws IOException {
        MessageDigest digest = digest();
        byte[] buffer = new byte[BUFFER_BYTES];
        try (InputStream in = file.read()) {
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                digest.update(buffer, 0, read);
                to.write(buffer, 0, read);
                pace.read(read);
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    public static MessageDigest digest() {
        return digest("SHA-256");
    }

    static MessageDigest digest(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
