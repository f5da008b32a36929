package io.cairn.testing.history;

import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A request to a register. A null value stands for an absent key, so DEL is a write and SET NX is a compare-and-set.
 *
 * <p><i>Immutable.</i>
 *
 * @param expected the value that a compare-and-set requires
 * @param value the value that a write or a compare-and-set stores
 */
public record Request(
        Kind kind,
        String key,
        @Nullable String expected,
        @Nullable String value) {
    /** The operations of a register. */
    public enum Kind {
        READ,
        WRITE,
        COMPARE_AND_SET
    }

    /** Returns a read. */
    public static Request read(String key) {
        return new Request(Kind.READ, key, null, null);
    }

    /** Returns a write. */
    public static Request write(String key, @Nullable String value) {
        return new Request(Kind.WRITE, key, null, value);
    }

    /** Returns a compare-and-set. */
    public static Request compareAndSet(String key, @Nullable String expected, String value) {
        return new Request(Kind.COMPARE_AND_SET, key, expected, value);
    }

    /** Returns a random request of a client that has last seen the given value. Half of them are reads. */
    public static Request random(RandomGenerator random, String key, @Nullable String seen) {
        String value = Long.toHexString(random.nextLong());
        return switch (random.nextInt(12)) {
            case 0 -> write(key, null);
            case 1, 2 -> write(key, value);
            case 3 -> compareAndSet(key, null, value);
            case 4, 5 -> compareAndSet(key, seen, value);
            default -> read(key);
        };
    }

    /** Returns whether the request stores its value in a register that holds {@code current}. */
    public boolean stores(@Nullable String current) {
        return kind == Kind.WRITE || (kind == Kind.COMPARE_AND_SET && Objects.equals(current, expected));
    }
}
