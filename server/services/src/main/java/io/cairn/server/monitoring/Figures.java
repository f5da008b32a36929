package io.cairn.server.monitoring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * INFO's fields at one moment.
 *
 * <p><i>Immutable.</i>
 */
record Figures(Map<String, String> fields) {
    /** A field's text, or an empty one. */
    String text(String field) {
        return fields.getOrDefault(field, "");
    }

    /** A field as a number, 0 if it is not there. */
    long number(String field) {
        Double value = value(text(field));
        return value == null ? 0 : value.longValue();
    }

    /** A field's text as a number; words that say whether something is well count as 1 and 0. Null if it is none. */
    static @Nullable Double value(String text) {
        return switch (text) {
            case "" -> null;
            case "ok", "up", "yes" -> 1.0;
            case "err", "fail", "down", "no" -> 0.0;
            default -> parsed(text);
        };
    }

    private static @Nullable Double parsed(String text) {
        try {
            return Double.valueOf(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** The replicas that are connected, each by the parts of its field. */
    List<Map<String, String>> replicas() {
        List<Map<String, String>> replicas = new ArrayList<>();
        for (int i = 0; fields.containsKey("slave" + i); i++) {
            replicas.add(parts(text("slave" + i)));
        }
        return replicas;
    }

    /** Keys of all databases. */
    long keys() {
        long keys = 0;
        for (Map.Entry<String, String> field : fields.entrySet()) {
            if (field.getKey().startsWith("db") && field.getValue().startsWith("keys=")) {
                keys += Long.parseLong(parts(field.getValue()).getOrDefault("keys", "0"));
            }
        }
        return keys;
    }

    /** The parts {@code name=value} of a field that has several. */
    static Map<String, String> parts(String field) {
        Map<String, String> parts = new HashMap<>();
        for (String part : field.split(",")) {
            int equals = part.indexOf('=');
            if (equals > 0) {
                parts.put(part.substring(0, equals), part.substring(equals + 1));
            }
        }
        return parts;
    }
}
