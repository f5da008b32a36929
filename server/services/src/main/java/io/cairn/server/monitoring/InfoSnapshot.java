package io.cairn.server.monitoring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fields of INFO at one point in time.
 *
 * <p><i>Immutable.</i>
 */
record InfoSnapshot(Map<String, String> fields) {
    /** The value of a field, or an empty string if it is missing. */
    String text(String field) {
        return fields.getOrDefault(field, "");
    }

    /** The value of a field as a number, or 0 if it is missing. */
    long number(String field) {
        Double value = value(text(field));
        return value == null ? 0 : value.longValue();
    }

    /** Parses a value as a number. Status words such as {@code ok} and {@code err} are 1 and 0; other text is null. */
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

    /** The connected replicas, each as the subfields of its INFO line. */
    List<Map<String, String>> replicas() {
        List<Map<String, String>> replicas = new ArrayList<>();
        for (int i = 0; fields.containsKey("slave" + i); i++) {
            replicas.add(parts(text("slave" + i)));
        }
        return replicas;
    }

    /** The number of keys in all databases. */
    long keys() {
        long keys = 0;
        for (Map.Entry<String, String> field : fields.entrySet()) {
            if (field.getKey().startsWith("db") && field.getValue().startsWith("keys=")) {
                keys += Long.parseLong(parts(field.getValue()).getOrDefault("keys", "0"));
            }
        }
        return keys;
    }

    /** Splits a field into its {@code name=value} subfields. */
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
