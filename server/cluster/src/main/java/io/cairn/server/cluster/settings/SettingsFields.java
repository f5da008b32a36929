package io.cairn.server.cluster.settings;

import io.cairn.server.settings.Setting;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The names and values in the files of this package, which are URL-encoded and therefore contain no space. A malformed one
 * causes an {@link IllegalArgumentException}.
 *
 * <p><i>Immutable.</i>
 */
final class SettingsFields {
    private SettingsFields() {}

    static String escape(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    static String unescape(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    /** The two fields with the kind and the name of a setting. */
    static String name(Setting setting) {
        return setting.kind().code() + " " + escape(setting.name());
    }

    /** The field from which {@link #value} reads a value. */
    static String field(@Nullable String value) {
        return value == null ? "-" : "=" + escape(value);
    }

    static @Nullable String value(String field) {
        if (!field.equals("-") && !field.startsWith("=")) {
            throw new IllegalArgumentException("invalid value");
        }
        return field.equals("-") ? null : unescape(field.substring(1));
    }
}
