package io.cairn.server.delete;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.server.command.Glob;
import io.cairn.server.tool.KeyPattern;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys to delete, as the options of SCAN and RM.
 *
 * <p><i>Immutable.</i>
 */
record Selection(KeyPattern pattern, @Nullable String type) {
    /** A step of RM then takes a few milliseconds, for which writers of its keys wait. */
    private static final String RM_COUNT = "2000";

    /** Whether the server reads only a range of keys. */
    boolean hasPrefix() {
        return new Glob(pattern.bytes()).prefix().length > 0;
    }

    byte[][] scan(String cursor, int count) {
        return step("SCAN", cursor, Integer.toString(count));
    }

    /** Whether SCAN shows the user all matching keys. A server without the option COMPLETE hides none. */
    boolean isReadable(ServerSession session) throws IOException {
        session.send(Stream.concat(Stream.of(scan("0", 1)), Stream.of("COMPLETE".getBytes(ISO_8859_1)))
                .toArray(byte[][]::new));
        try {
            session.receiveAll();
            return true;
        } catch (RefusedException e) {
            if (e.error().startsWith("NOPERM") || e.error().startsWith("ERR syntax")) {
                return !e.error().startsWith("NOPERM");
            }
            throw e;
        }
    }

    byte[][] rm(String cursor) {
        return step("RM", cursor, RM_COUNT);
    }

    private byte[][] step(String command, String cursor, String count) {
        List<String> words = new ArrayList<>(List.of(command, cursor, "MATCH", pattern.text(), "COUNT", count));
        if (type != null) {
            words.addAll(List.of("TYPE", type));
        }
        return words.stream().map(word -> word.getBytes(ISO_8859_1)).toArray(byte[][]::new);
    }
}
