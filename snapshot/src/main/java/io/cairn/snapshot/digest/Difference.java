package io.cairn.snapshot.digest;

import org.jspecify.annotations.Nullable;

/**
 * A key, function library or search index that differs between two keyspaces.
 *
 * <p><i>Immutable.</i>
 *
 * @param db the database, {@link KeyDigests#LIBRARIES} or {@link KeyDigests#INDEXES}
 * @param key the name in printable form
 */
public record Difference(int db, String key, String description) {
    static final int MAX_NAME_BYTES = 4096;

    /** Describes a key by its digests on two named sides. A digest is null on the side that lacks the key. */
    public static Difference of(
            int db, byte[] key, String oneSide, @Nullable KeyDigest one, String otherSide, @Nullable KeyDigest other) {
        String description = one == null || other == null
                ? "only on the " + (one == null ? otherSide : oneSide)
                : one.difference(oneSide, other, otherSide);
        return of(db, key, description);
    }

    /** Creates the difference of a key with a binary name. */
    public static Difference of(int db, byte[] key, String description) {
        return new Difference(db, KeyText.of(key, MAX_NAME_BYTES), description);
    }

    @Override
    public String toString() {
        String kind = switch (db) {
            case KeyDigests.LIBRARIES -> "library=";
            case KeyDigests.INDEXES -> "index=";
            default -> "db=" + db + " key=";
        };
        return kind + key + " " + description;
    }
}
