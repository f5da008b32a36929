package io.cairn.server.tool;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields of INFO or CLUSTER INFO, or the subfields of one field. Control characters are replaced.
 *
 * <p><i>Immutable.</i>
 */
public record InfoFields(Map<String, String> values) {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    /** Parses a reply. */
    public static InfoFields parse(String text) {
        return split(text, "\r?\n", ':');
    }

    /** The {@code name=value} subfields of a field. */
    public InfoFields parts(String name) {
        return split(text(name), ",", '=');
    }

    private static InfoFields split(String text, String separator, char assignment) {
        Map<String, String> values = new HashMap<>();
        for (String field : text.split(separator, -1)) {
            int at = field.indexOf(assignment);
            if (at > 0) {
                values.put(
                        field.substring(0, at),
                        CONTROL.matcher(field.substring(at + 1)).replaceAll("?"));
            }
        }
        return new InfoFields(values);
    }

    /** Whether the field exists. */
    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** A value, or an empty string if the field is missing. */
    public String text(String name) {
        return values.getOrDefault(name, "");
    }

    /** A value, or 0 if the field is missing or not an integer. */
    public long number(String name) {
        Long number = optionalNumber(name);
        return number == null ? 0 : number;
    }

    /** A value, or null if the field is missing or not an integer. */
    public @Nullable Long optionalNumber(String name) {
        try {
            return Long.valueOf(text(name));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** The command that administers the node's bus, according to the Cluster section of INFO. */
    public String busCommand() {
        return has("group_enabled") ? "GROUP" : "CLUSTER";
    }
}
