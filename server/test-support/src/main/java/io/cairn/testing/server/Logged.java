package io.cairn.testing.server;

import io.cairn.engine.resp.RequestDecoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the commands that a server has written to its WAL. */
public final class Logged {
    private Logged() {}

    /** All bytes of the server's log. */
    public static byte[] bytes(RunningServer server) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        // A walk of the whole directory would fail when the server deletes a file of its row store.
        for (Path generation : list(server.directory())) {
            Path wal = generation.resolve("wal");
            for (Path file : Files.isDirectory(wal) ? list(wal) : List.<Path>of()) {
                if (file.toString().endsWith(".log")) {
                    all.writeBytes(Files.readAllBytes(file));
                }
            }
        }
        return all.toByteArray();
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }

    /** The commands in a stream as text, their names in lower case. */
    public static List<String> lines(byte[] stream) {
        RequestDecoder parser = RequestDecoder.ofStream();
        ByteBuffer bytes = ByteBuffer.wrap(stream);
        List<String> lines = new ArrayList<>();
        for (byte[][] next = parser.next(bytes); next != null; next = parser.next(bytes)) {
            String name = new String(next[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT);
            lines.add(Arrays.stream(next)
                    .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                    .collect(Collectors.joining(" "))
                    .replaceFirst("^\\S+", name));
        }
        return lines;
    }
}
