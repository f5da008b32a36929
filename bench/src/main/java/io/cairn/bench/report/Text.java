package io.cairn.bench.report;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Formats results in the same way in every locale.
 *
 * <p><i>Immutable.</i>
 */
public final class Text {
    private Text() {}

    public static String text(String format, @Nullable Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
