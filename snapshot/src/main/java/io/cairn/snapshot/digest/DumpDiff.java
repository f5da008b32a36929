package io.cairn.snapshot.digest;

import io.cairn.engine.entry.EntrySink;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Compares two keyspaces and lists the keys and function libraries that differ.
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

    private static final class Side extends KeyDigests {
        private final Map<Name, KeyDigest> keys = new HashMap<>();

        Side() {
            super(0);
        }

        @Override
        protected void key(int db, byte[] key, KeyDigest digest) {
            if (keys.put(new Name(db, key), digest) != null) {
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

    /** One line for each of the first {@code limit} keys that differ; empty if the sides are equal. */
    public List<String> differences(int limit) {
        return differences().limit(limit).map(Difference::toString).toList();
    }

    /** All keys that differ. Those that are only on the right come last. */
    public Stream<Difference> differences() {
        Stream<Name> fromLeft = left.keys.entrySet().stream()
                .filter(entry -> !entry.getValue().equals(right.keys.get(entry.getKey())))
                .map(Map.Entry::getKey);
        Stream<Name> onlyRight = right.keys.keySet().stream().filter(name -> !left.keys.containsKey(name));
        return Stream.concat(fromLeft, onlyRight)
                .map(name ->
                        Difference.of(name.db, name.key, "left", left.keys.get(name), "right", right.keys.get(name)));
    }
}
