package io.cairn.server.info;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Named, typed values in the order in which they were added. The text of INFO, the metrics, the health checks and the
 * status page are all rendered from them.
 *
 * <p>A value is a {@link Number}, a {@link #decimal}, a {@link #status}, or a group of subfields, which is another
 * {@code InfoValues}. A {@link List} repeats its field for each element. Anything else is text, which is never parsed and cannot be the source of a metric.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class InfoValues {
    private final Map<String, Object> values = new LinkedHashMap<>();

    /** A number that INFO shows with a fixed number of decimal places. */
    public record Decimal(double value, int places) {
        @Override
        public String toString() {
            return Double.isFinite(value)
                    ? BigDecimal.valueOf(value)
                            .setScale(places, RoundingMode.HALF_UP)
                            .toPlainString()
                    : Double.toString(value);
        }
    }

    /** A condition that INFO shows as a word, and a metric as 1 if it is good and 0 if it is not. */
    public record Status(boolean isGood, String word) {
        @Override
        public String toString() {
            return word;
        }
    }

    /** Creates a number with the given number of decimal places. */
    public static Decimal decimal(double value, int places) {
        return new Decimal(value, places);
    }

    /** Creates the status {@code ok} or {@code err}. */
    public static Status status(boolean isGood) {
        return status(isGood, "ok", "err");
    }

    /** Creates a status with other words, such as {@code up} and {@code down}. */
    public static Status status(boolean isGood, String good, String bad) {
        return new Status(isGood, isGood ? good : bad);
    }

    /** Adds a value. */
    public InfoValues add(String name, Object value) {
        values.put(name, value);
        return this;
    }

    /** Adds all values of another set. */
    public InfoValues addAll(InfoValues others) {
        values.putAll(others.values);
        return this;
    }

    /** Whether there is a value of that name. */
    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** The value as INFO shows it, or an empty string if it is missing. */
    public String text(String name) {
        return String.valueOf(values.getOrDefault(name, ""));
    }

    /** The numeric value, or null if it is missing or not numeric. */
    public @Nullable Number numeric(String name) {
        Object value = values.get(name);
        if (value instanceof Decimal decimal) {
            return decimal.value();
        }
        if (value instanceof Status status) {
            return status.isGood() ? 1 : 0;
        }
        return value instanceof Number number ? number : null;
    }

    /** The value as an integer, or 0 if it is missing or not numeric. */
    public long number(String name) {
        Number value = numeric(name);
        return value == null ? 0 : value.longValue();
    }

    /** Whether the value is a status that is not good. */
    public boolean isBad(String name) {
        return values.get(name) instanceof Status status && !status.isGood();
    }

    /** The subfields of a value; empty if it is missing. */
    public InfoValues group(String name) {
        return values.get(name) instanceof InfoValues group ? group : new InfoValues();
    }

    /** The groups whose names start with a prefix, by the rest of the name. */
    public Map<String, InfoValues> groups(String prefix) {
        Map<String, InfoValues> groups = new LinkedHashMap<>();
        values.forEach((name, value) -> {
            if (value instanceof InfoValues group && name.startsWith(prefix)) {
                groups.put(name.substring(prefix.length()), group);
            }
        });
        return groups;
    }

    /** Visits the numeric values whose names start with a prefix, and passes the rest of each name. */
    public void forEachNumeric(String prefix, BiConsumer<String, Number> visitor) {
        for (String name : values.keySet()) {
            Number value = name.startsWith(prefix) ? numeric(name) : null;
            if (value != null) {
                visitor.accept(name.substring(prefix.length()), value);
            }
        }
    }

    /** Formats the values as lines of INFO. */
    public String lines() {
        StringBuilder text = new StringBuilder();
        values.forEach((name, value) -> print(name, value, text));
        return text.toString();
    }

    static void print(String name, Object value, StringBuilder text) {
        if (value instanceof Long || value instanceof Integer) {
            text.append(name).append(':').append(((Number) value).longValue()).append("\r\n");
        } else if (value instanceof List<?> repeated) {
            repeated.forEach(each -> print(name, each, text));
        } else {
            text.append(name).append(':').append(value).append("\r\n");
        }
    }

    /** Formats the values as the subfields of one line of INFO. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        values.forEach((name, value) ->
                text.append(text.isEmpty() ? "" : ",").append(name).append('=').append(value));
        return text.toString();
    }
}
