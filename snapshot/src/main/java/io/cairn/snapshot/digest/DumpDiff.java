package io.cairn.snapshot.digest;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares two keyspaces and lists the keys that differ.
 *
 * <p>Fill {@link #left} and {@link #right} in any order, then call {@link #differences}. It keeps about 150 bytes per
 * key and side, and no values. Use {@link DumpDigest} for keyspaces that are too large for that.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class DumpDiff {
    private final Side left = new Side();
    private final Side right = new Side();

    private record Name(int db, byte[] key) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Name name && name.db == db && Arrays.equals(name.key, key);
        }

        @Override
        public int hashCode() {
            return 31 * db + Arrays.hashCode(key);
        }

        @Override
        public String toString() {
            return "db=" + db + " key=" + KeyText.of(key);
        }
    }

    private record State(ValueType type, long expireAtMillis, long elements, long high, long low) {}

    private static final class Side extends KeyDigests {
        private final Map<Name, State> keys = new HashMap<>();

        @Override
        void key(int db, byte[] key, ValueType type, long expireAtMillis, long elements, Fingerprint digest) {
            State state = new State(type, expireAtMillis, elements, digest.high(), digest.low());
            if (keys.put(new Name(db, key), state) != null) {
                throw new IllegalArgumentException("duplicate key: " + new Name(db, key));
            }
        }
    }

    /** The sink for the keys of the left side. */
    public EntrySink left() {
        return left;
    }

    /** The sink for the keys of the right side. */
    public EntrySink right() {
        return right;
    }

    /**
     * A key that differs.
     *
     * <p><i>Immutable.</i>
     *
     * @param key the key in printable form
     */
    public record Difference(int db, String key, String description) {
        private Difference(Name name, String description) {
            this(name.db, KeyText.of(name.key), description);
        }

        @Override
        public String toString() {
            return "db=" + db + " key=" + key + " " + description;
        }
    }

    /** One line for each of the first {@code limit} keys that differ; empty if the sides are equal. */
    public List<String> differences(int limit) {
        return differences().limit(limit).map(Difference::toString).toList();
    }

    /** All keys that differ. Those that are only on the right come last. */
    public Stream<Difference> differences() {
        Stream<Difference> fromLeft = left.keys.entrySet().stream()
                .filter(entry -> !entry.getValue().equals(right.keys.get(entry.getKey())))
                .map(entry ->
                        new Difference(entry.getKey(), difference(entry.getValue(), right.keys.get(entry.getKey()))));
        Stream<Difference> onlyRight = right.keys.keySet().stream()
                .filter(name -> !left.keys.containsKey(name))
                .map(name -> new Difference(name, "only on the right"));
        return Stream.concat(fromLeft, onlyRight);
    }

    private static String difference(State a, @Nullable State b) {
        if (b == null) {
            return "only on the left";
        }
        if (a.type != b.type) {
            return "type left=" + a.type.typeName() + " right=" + b.type.typeName();
        }
        if (a.expireAtMillis != b.expireAtMillis) {
            return "expiry left=" + a.expireAtMillis + " right=" + b.expireAtMillis;
        }
        if (a.elements != b.elements) {
            return a.type.typeName() + " elements left=" + a.elements + " right=" + b.elements;
        }
        return a.type.typeName() + " value differs elements=" + a.elements;
    }
}
