package io.cairn.server.tool;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes values as one line of JSON.
 *
 * <p>A map or a record becomes an object; the names of record components are converted to snake case. A collection
 * becomes an array, an enum constant its name in lower case, and a number that is not finite null. Any other object,
 * such as a path or an instant, becomes its string form.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Json {
    private Json() {}

    /** Creates a modifiable object from alternating names and values, which keep their order. */
    public static Map<String, @Nullable Object> object(@Nullable Object... namesAndValues) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put(String.valueOf(namesAndValues[i]), namesAndValues[i + 1]);
        }
        return object;
    }

    /** Formats a value. */
    public static String text(@Nullable Object value) {
        StringBuilder out = new StringBuilder();
        write(value, out);
        return out.toString();
    }

    private static void write(@Nullable Object value, StringBuilder out) {
        if (value == null || value instanceof Boolean) {
            out.append(value);
        } else if (value instanceof Number number) {
            out.append(Double.isFinite(number.doubleValue()) ? number : null);
        } else if (value instanceof Map<?, ?> members) {
            writeObject(members, out);
        } else if (value instanceof Record record) {
            writeObject(members(record), out);
        } else if (value instanceof Collection<?> elements) {
            writeArray(elements, out);
        } else if (value instanceof Enum<?> constant) {
            writeString(constant.name().toLowerCase(Locale.ROOT), out);
        } else {
            writeString(value.toString(), out);
        }
    }

    private static void writeObject(Map<?, ?> members, StringBuilder out) {
        String separator = "";
        out.append('{');
        for (Map.Entry<?, ?> member : members.entrySet()) {
            writeString(String.valueOf(member.getKey()), out.append(separator));
            write(member.getValue(), out.append(':'));
            separator = ",";
        }
        out.append('}');
    }

    private static void writeArray(Collection<?> elements, StringBuilder out) {
        String separator = "";
        out.append('[');
        for (Object element : elements) {
            write(element, out.append(separator));
            separator = ",";
        }
        out.append(']');
    }

    /** Escapes all control characters, including those that JSON allows, because the output may go to a terminal. */
    private static void writeString(String text, StringBuilder out) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (Character.isISOControl(c)) {
                out.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }

    @SuppressForbidden // The rule protects the internals of the JDK, and these records are Cairn's own.
    private static Map<String, @Nullable Object> members(Record record) {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            String name = component.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
            Method accessor = component.getAccessor();
            accessor.setAccessible(true); // most records are package-private
            try {
                members.put(name, accessor.invoke(record));
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot read " + component, e);
            }
        }
        return members;
    }
}
