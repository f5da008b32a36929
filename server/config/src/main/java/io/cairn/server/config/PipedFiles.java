package io.cairn.server.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Reads configuration files, and remembers those that can be read only once: standard input and pipes.
 *
 * <p>The launcher reads the configuration before the server does. It passes {@link #encoded} to the server in the file
 * that the system property {@link #PROPERTY} names.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class PipedFiles {
    /** The system property that names the file with the input that the launcher has consumed. */
    public static final String PROPERTY = "cairn.piped";

    /** Keeps a data file that is named by mistake from exhausting the heap. */
    private static final int MAX_BYTES = 256 << 20;

    private final Map<String, byte[]> contents = new LinkedHashMap<>();
    private @Nullable String inherited = System.getProperty(PROPERTY); // null once it has been read
    private boolean isConsumed;

    /** Declares that all pipes have been consumed, so that reading the configuration again never waits for one. */
    void consumed() {
        isConsumed = true;
    }

    /** Reads a file of any kind. */
    byte[] read(Path path) throws IOException {
        boolean isRegular = Files.isRegularFile(path);
        byte[] known = isRegular ? null : known(path.toString());
        if (known != null) {
            return known;
        }
        if (isConsumed && !isRegular && Files.exists(path)) {
            return new byte[0];
        }
        try (InputStream in = Files.newInputStream(path)) {
            return isRegular ? all(in) : remember(path.toString(), all(in));
        }
    }

    /** Reads standard input. */
    byte[] readStandardInput() throws IOException {
        byte[] known = known("-");
        return known != null ? known : isConsumed ? new byte[0] : remember("-", all(System.in));
    }

    private static byte[] all(InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES);
        if (bytes.length == MAX_BYTES) {
            throw new IOException("File too large");
        }
        return bytes;
    }

    private byte[] remember(String name, byte[] bytes) {
        if (bytes.length > 0) {
            contents.put(name, bytes);
        }
        return bytes;
    }

    private byte @Nullable [] known(String name) throws IOException {
        if (inherited != null) {
            String[] words = Files.readString(Path.of(inherited), StandardCharsets.US_ASCII)
                    .strip()
                    .split(" ");
            inherited = null;
            Base64.Decoder decoder = Base64.getDecoder();
            for (int i = 0; i + 1 < words.length; i += 2) {
                remember(new String(decoder.decode(words[i]), StandardCharsets.UTF_8), decoder.decode(words[i + 1]));
            }
        }
        return contents.get(name);
    }

    /** The names and contents of the pipes that have been read, in Base64 and separated by spaces. */
    public String encoded() {
        StringJoiner words = new StringJoiner(" ");
        for (Map.Entry<String, byte[]> pipe : contents.entrySet()) {
            words.add(Base64.getEncoder().encodeToString(pipe.getKey().getBytes(StandardCharsets.UTF_8)));
            words.add(Base64.getEncoder().encodeToString(pipe.getValue()));
        }
        return words.toString();
    }
}
