package io.cairn.server.differential;

import io.cairn.testing.Latin1;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The logical contents of a server. Equal data gives equal values, regardless of encodings and versions.
 *
 * <p><i>Immutable.</i>
 *
 * @param values the value of each key, with the key prefixed by its database
 */
public record Keys(Map<String, Object> values) {
    private static final int DATABASES = 2;
    private static final int PARTS = 3; // of what is known of a key, and of a field: the last is when it expires
    private static final long SOON_MILLIS = 3_600_000;

    /** Whether the server knows fields of hashes that expire. */
    public static boolean fieldsExpire(Subject server) {
        return !server.call("HPEXPIRETIME", "no key", "FIELDS", "1", "field")
                .toString()
                .startsWith("-");
    }

    /** Reads everything, at wish with when fields expire. */
    public static Keys of(Subject server, boolean fieldsExpire) {
        Map<String, Object> values = new TreeMap<>();
        for (int db = 0; db < DATABASES; db++) {
            server.call("SELECT", Integer.toString(db));
            for (Object key : (List<?>) server.call("KEYS", "*")) {
                String name = ((String) key).substring(1);
                values.put(db + " " + name, value(server, Latin1.bytes(name), fieldsExpire));
            }
        }
        server.call("SELECT", "0");
        values.put("functions", Answers.sorted(server.call("FUNCTION", "LIST", "WITHCODE")));
        return new Keys(values);
    }

    /** The same without keys and fields that expire within the hour: they may be gone when another server is asked. */
    public Keys lasting() {
        Map<String, Object> lasting = new TreeMap<>();
        values.forEach((name, value) -> {
            if (!(value instanceof List<?> key) || key.size() != PARTS) {
                lasting.put(name, value);
            } else if (!expiresSoon(key.get(PARTS - 1))) {
                List<?> fields = key.get(0).equals("+hash") ? lastingFields((List<?>) key.get(1)) : List.of("all");
                if (!fields.isEmpty()) {
                    lasting.put(name, key.get(0).equals("+hash") ? fields : value);
                }
            }
        });
        return new Keys(lasting);
    }

    private static List<?> lastingFields(List<?> fields) {
        return fields.stream()
                .filter(field -> !expiresSoon(((List<?>) field).get(PARTS - 1)))
                .toList();
    }

    /** The time is -2 if the key or field has expired since it was listed. */
    private static boolean expiresSoon(Object time) {
        String millis = time.toString();
        return millis.matches("[:$]?-2")
                || (millis.matches("[:$]?[0-9]+")
                        && Long.parseLong(millis.replaceAll("[^0-9]", "")) < System.currentTimeMillis() + SOON_MILLIS);
    }

    /** The first key that differs; null if none does. */
    public String difference(Keys other) {
        Map<String, Object> all = new TreeMap<>(other.values);
        all.putAll(values);
        for (String key : all.keySet()) {
            if (!String.valueOf(values.get(key)).equals(String.valueOf(other.values.get(key)))) {
                return key;
            }
        }
        return null;
    }

    private static Object value(Subject server, byte[] key, boolean fieldsExpire) {
        String type = (String) server.call(Latin1.bytes("TYPE"), key);
        Object value = switch (type) {
            case "+string" -> server.call(Latin1.bytes("GET"), key);
            case "+list" -> call(server, key, "LRANGE", "0", "-1");
            case "+set" -> Answers.sorted(call(server, key, "SMEMBERS"));
            case "+hash" -> fields(server, key, fieldsExpire);
            case "+zset" -> Answers.numericScores((List<?>) call(server, key, "ZRANGE", "0", "-1", "WITHSCORES"));
            case "+stream" ->
                Answers.portable(Answers.timeless(server.call(
                        Latin1.bytes("XINFO"),
                        Latin1.bytes("STREAM"),
                        key,
                        Latin1.bytes("FULL"),
                        Latin1.bytes("COUNT"),
                        Latin1.bytes("0"))));
            default -> type;
        };
        return List.of(type, value, call(server, key, "PEXPIRETIME"));
    }

    /** Fields, their values, and at wish when they expire. */
    private static Object fields(Subject server, byte[] key, boolean withExpiries) {
        List<?> pairs = (List<?>) call(server, key, "HGETALL");
        List<String> names = new ArrayList<>(List.of("FIELDS", Integer.toString(pairs.size() / 2)));
        for (int i = 0; i < pairs.size(); i += 2) {
            names.add(((String) pairs.get(i)).substring(1));
        }
        Object expiries = withExpiries ? call(server, key, "HPEXPIRETIME", names.toArray(String[]::new)) : List.of();
        List<Object> fields = new ArrayList<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            // A field may have expired in between.
            boolean known = expiries instanceof List<?> list && list.size() > i / 2;
            fields.add(List.of(pairs.get(i), pairs.get(i + 1), known ? ((List<?>) expiries).get(i / 2) : "unknown"));
        }
        return Answers.sorted(fields);
    }

    private static Object call(Subject server, byte[] key, String name, String... more) {
        byte[][] args = new byte[2 + more.length][];
        args[0] = Latin1.bytes(name);
        args[1] = key;
        for (int i = 0; i < more.length; i++) {
            args[2 + i] = Latin1.bytes(more[i]);
        }
        return server.call(args);
    }
}
