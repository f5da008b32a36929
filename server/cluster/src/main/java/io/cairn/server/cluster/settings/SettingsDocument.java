package io.cairn.server.cluster.settings;

import io.cairn.server.settings.Setting;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The settings that were changed at runtime on the primaries of a group, as the members exchange them.
 *
 * <pre>
 *   document := 'cairn-settings 1' LF ( kind ' ' name ' ' revision ' ' value LF )* checksum LF
 *   kind     := 'directive' | 'user'
 *   value    := '=' text | '-'          '-' is a deleted user; name and text are URL-encoded
 *   checksum := the CRC-32C of the preceding lines, in hexadecimal
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
record SettingsDocument(Map<Setting, Entry> entries) {
    /**
     * @param revision rises with each change, so that repeating a change overrides the local changes of replicas
     * @param value the directive's value or the user's rules, or null if the user was deleted
     */
    record Entry(long revision, @Nullable String value) {}

    static final SettingsDocument EMPTY = new SettingsDocument(Map.of());
    static final String FORMAT = "cairn-settings ";
    static final String HEADER = FORMAT + "1";

    SettingsDocument {
        entries = Collections.unmodifiableMap(new TreeMap<>(entries));
    }

    SettingsDocument with(Collection<Setting> settings, Function<Setting, @Nullable String> values) {
        long revision =
                1 + entries.values().stream().mapToLong(Entry::revision).max().orElse(0);
        Map<Setting, Entry> next = new TreeMap<>(entries);
        settings.forEach(setting -> next.put(setting, new Entry(revision, values.apply(setting))));
        return new SettingsDocument(next);
    }

    SettingsDocument without(Collection<Setting> settings) {
        Map<Setting, Entry> next = new TreeMap<>(entries);
        settings.forEach(next::remove);
        return new SettingsDocument(next);
    }

    String encode() {
        return encode(setting -> "");
    }

    /** Encodes the document with further fields at the end of each line. */
    String encode(Function<Setting, String> suffix) {
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        entries.forEach((setting, entry) -> text.append(String.join(
                        " ",
                        setting.kind().code(),
                        URLEncoder.encode(setting.name(), StandardCharsets.UTF_8),
                        Long.toString(entry.revision()),
                        encodeValue(entry.value())))
                .append(suffix.apply(setting))
                .append('\n'));
        return withChecksum(text.toString());
    }

    /** Parses the result of {@link #encode}, or throws an {@link IllegalArgumentException}. */
    static SettingsDocument parse(String text) {
        return parse(text, new TreeMap<>());
    }

    /** Also collects the further fields of each line. */
    static SettingsDocument parse(String text, Map<Setting, List<String>> suffixes) {
        String body = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
        require(withChecksum(body).equals(text), "checksum mismatch");
        require(body.startsWith(HEADER + "\n"), "unknown format");
        Map<Setting, Entry> entries = new TreeMap<>();
        body.lines().skip(1).forEach(line -> {
            List<String> fields = List.of(line.split(" ", -1));
            require(fields.size() >= 4, "too few fields");
            Setting setting = new Setting(
                    Setting.Kind.valueOf(fields.get(0).toUpperCase(Locale.ROOT)),
                    URLDecoder.decode(fields.get(1), StandardCharsets.UTF_8));
            entries.put(setting, new Entry(Long.parseLong(fields.get(2)), parseValue(fields.get(3))));
            suffixes.put(setting, fields.subList(4, fields.size()));
        });
        return new SettingsDocument(entries);
    }

    static String encodeValue(@Nullable String value) {
        return value == null ? "-" : "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    static @Nullable String parseValue(String field) {
        require(field.equals("-") || field.startsWith("="), "invalid value");
        return field.equals("-") ? null : URLDecoder.decode(field.substring(1), StandardCharsets.UTF_8);
    }

    static String withChecksum(String body) {
        CRC32C checksum = new CRC32C();
        checksum.update(body.getBytes(StandardCharsets.ISO_8859_1));
        return body + Long.toHexString(checksum.getValue()) + "\n";
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
