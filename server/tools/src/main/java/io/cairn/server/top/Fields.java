package io.cairn.server.top;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A reply that alternates names and values. A missing value is 0 or empty.
 *
 * <p><i>Immutable.</i>
 */
record Fields(Map<String, Object> values) {
    static Fields of(List<?> pairs) {
        Map<String, Object> values = new HashMap<>();
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            values.put(text(pairs.get(i)), pairs.get(i + 1));
        }
        return new Fields(values);
    }

    /** Decodes a string or a number of a reply as ISO 8859-1, which keeps all bytes. */
    static String text(Object value) {
        return new String((byte[]) value, StandardCharsets.ISO_8859_1);
    }

    long number(String name) {
        Object value = values.get(name);
        return value == null ? 0 : Long.parseLong(text(value));
    }

    List<?> list(String name) {
        return values.get(name) instanceof List<?> list ? list : List.of();
    }
}
