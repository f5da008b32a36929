package io.cairn.testing.history;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request and what its client learned.
 *
 * <p><i>Immutable.</i>
 *
 * @param sent the logical time before the request was sent
 * @param answered the logical time after the reply was received, or {@link #NEVER}. Without a reply, the request may
 *     take effect at any later time or not at all
 * @param seen the value that a read returned
 * @param hasStored whether the request stored its value; for one without a reply, whether it would if it took effect
 */
record Operation(
        Request request, long sent, long answered, @Nullable String seen, boolean hasStored) {
    static final long NEVER = Long.MAX_VALUE;

    boolean isAnswered() {
        return answered != NEVER;
    }

    /** Whether the operation has its recorded outcome if it takes effect on a register that holds {@code current}. */
    boolean isPossibleAt(@Nullable String current) {
        return request.kind() == Request.Kind.READ
                ? Objects.equals(current, seen)
                : request.stores(current) == hasStored;
    }

    /** The value of the register after the operation. */
    @Nullable
    String applyTo(@Nullable String current) {
        return hasStored ? request.value() : current;
    }
}
