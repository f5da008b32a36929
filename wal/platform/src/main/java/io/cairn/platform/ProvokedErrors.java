package io.cairn.platform;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains the C library's text of an error from a system call that has no effect and always fails with it on Linux.
 * A method returns null if it cannot make its call, as in a sandbox without {@code /proc}.
 *
 * <p><i>Thread-safe.</i>
 */
final class ProvokedErrors {
    private static final Logger LOG = LoggerFactory.getLogger(ProvokedErrors.class);

    private ProvokedErrors() {}

    /** A system call that is expected to fail. */
    private interface Call {
        void make() throws IOException;
    }

    /** No file has the empty name. The message has the form {@code name (text)}; that of NIO would have no text. */
    static @Nullable String noSuchFile() {
        String message = messageOf(() -> new FileInputStream("").close());
        return message != null && message.startsWith(" (") && message.endsWith(")")
                ? message.substring(" (".length(), message.length() - 1)
                : null;
    }

    /** A device cannot be truncated. */
    static @Nullable String invalidArgument() {
        try (RandomAccessFile device = new RandomAccessFile("/dev/null", "r")) {
            return messageOf(() -> device.setLength(0));
        } catch (IOException e) {
            LOG.debug("cannot learn the text of EINVAL", e);
            return null;
        }
    }

    /** Nothing is mapped at address 0. */
    static @Nullable String ioError() {
        try (InputStream memory = new FileInputStream("/proc/self/mem")) {
            return messageOf(() -> memory.readNBytes(new byte[1], 0, 1));
        } catch (IOException e) {
            return unknown("an I/O error", e);
        }
    }

    static @Nullable String noSpace() {
        try (OutputStream full = Files.newOutputStream(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            return messageOf(() -> full.write(0));
        } catch (IOException e) {
            return unknown("a full disk", e);
        }
    }

    private static @Nullable String messageOf(Call call) {
        try {
            call.make();
            return null;
        } catch (IOException e) {
            return e.getMessage();
        }
    }

    private static @Nullable String unknown(String error, IOException cause) {
        LOG.warn(
                "cannot recognize {} in the language of this process; start it with LANGUAGE=C reason=\"{}\"",
                error,
                cause.toString());
        return null;
    }

    /**
     * Returns a text as it appears at the end of a message of RocksDB or Netty. The JDK decodes it in the encoding of
     * the locale, but these libraries pass its bytes to JNI, which expects UTF-8. In any other encoding, HotSpot takes
     * an invalid byte for a Latin-1 character, and drops one character at the end for each stray continuation byte.
     */
    static String asDecodedByJni(String text) {
        byte[] bytes = text.getBytes(Platform.NATIVE_ENCODING);
        StringBuilder decoded = new StringBuilder();
        int strays = 0;
        int at = 0;
        while (at < bytes.length) {
            int length = sequenceLength(bytes, at);
            int value = bytes[at] & (length == 1 ? 0xFF : 0xFF >> (length + 1));
            for (int i = 1; i < length; i++) {
                value = (value << 6) | (bytes[at + i] & 0x3F);
            }
            decoded.append((char) value);
            strays += isContinuation(bytes, at) ? 1 : 0;
            at += length;
        }
        return strays < decoded.length() ? decoded.substring(0, decoded.length() - strays) : text;
    }

    /** The length of the sequence of modified UTF-8 that starts at an index, or 1 if none does. */
    private static int sequenceLength(byte[] bytes, int at) {
        if ((bytes[at] & 0xE0) == 0xC0 && isContinuation(bytes, at + 1)) {
            return 2;
        }
        return (bytes[at] & 0xF0) == 0xE0 && isContinuation(bytes, at + 1) && isContinuation(bytes, at + 2) ? 3 : 1;
    }

    private static boolean isContinuation(byte[] bytes, int at) {
        return at < bytes.length && (bytes[at] & 0xC0) == 0x80;
    }
}
