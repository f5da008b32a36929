package io.cairn.server.command.streams;

import io.cairn.server.command.Call;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The option of the deleting commands that determines how they treat consumer group references to an entry.
 *
 * <p><i>Immutable.</i>
 */
enum References {
    /** The entry stays pending. */
    KEEPREF,
    /** The entry is removed from all pending entries lists. */
    DELREF,
    /** The entry is deleted only if every group has read and acknowledged it. */
    ACKED;

    /** The option that an argument names, or null. */
    static @Nullable References of(Call call, int index) {
        for (References one : values()) {
            if (call.is(index, one.name().toLowerCase(Locale.ROOT))) {
                return one;
            }
        }
        return null;
    }
}
