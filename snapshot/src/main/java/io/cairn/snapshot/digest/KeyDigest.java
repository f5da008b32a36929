package io.cairn.snapshot.digest;

/**
 * What {@link KeyDigests} reduces a key or a function library to. Two keys of the same name and database are equal if
 * their digests are.
 *
 * <p><i>Immutable.</i>
 *
 * @param type the name that TYPE returns, or {@code library}
 * @param expireAtMillis Unix time in milliseconds, or -1 for no expiry
 * @param elements the number of elements; 1 for a string
 * @param high first 64 bits of the hash
 * @param low last 64 bits of the hash
 */
public record KeyDigest(String type, long expireAtMillis, long elements, long high, long low) {
    /** Whether the key has expired at a Unix time in milliseconds. */
    public boolean isExpiredAt(long millis) {
        return expireAtMillis >= 0 && expireAtMillis <= millis;
    }

    /** Describes how an unequal digest differs from this one, given the names of the two sides. */
    String difference(String side, KeyDigest other, String otherSide) {
        if (!type.equals(other.type)) {
            return "type " + side + "=" + type + " " + otherSide + "=" + other.type;
        }
        if (expireAtMillis != other.expireAtMillis) {
            return "expiry " + side + "=" + expireAtMillis + " " + otherSide + "=" + other.expireAtMillis;
        }
        if (elements != other.elements) {
            return type + " elements " + side + "=" + elements + " " + otherSide + "=" + other.elements;
        }
        return switch (type) {
            case KeyDigests.LIBRARY_TYPE -> "code differs";
            case KeyDigests.INDEX_TYPE -> "definition differs";
            default -> type + " value differs elements=" + elements;
        };
    }
}
