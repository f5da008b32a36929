package io.cairn.server.command.streams;

import io.cairn.server.command.Call;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What deleting an entry means for the groups in which it is pending: an option of commands that delete entries.
 *
 * <p><i>Immutable.</i>
 */
enum References {
    /** It stays pending. */
    KEEPREF,
    /** It is pending nowhere any more. */
    DELREF,
    /** It is deleted only if each group has read and acknowledged it. */
    ACKED;

    /** What an argument says, or null if it says something else. */
    static @Nullable References of(Call call, int index) {
        for (References one : values()) {
            if (call.is(index, one.name().toLowerCase(Locale.ROOT))) {
                return one;
            }
        }
        return null;
    }
}
