package io.cairn.server.cluster.moves;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats replies as text. */
final class Texts {
    private Texts() {}

    static String of(@Nullable Object reply) {
        if (reply instanceof byte[] bytes) {
            return new String(bytes, StandardCharsets.ISO_8859_1);
        }
        if (reply instanceof List<?> parts) {
            StringBuilder text = new StringBuilder("[");
            for (Object part : parts) {
                text.append(text.length() == 1 ? "" : ", ").append(of(part));
            }
            return text.append(']').toString();
        }
        return String.valueOf(reply);
    }
}
