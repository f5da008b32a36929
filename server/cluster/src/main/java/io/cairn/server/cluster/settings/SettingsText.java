package io.cairn.server.cluster.settings;

import io.cairn.platform.files.StateFile;
import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.cluster.settings.SettingsDocument.Revisions;
import io.cairn.server.settings.Setting;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The text of the shared settings, as the members exchange, store and archive it.
 *
 * <pre>
 *   format 2 := 'cairn-settings 2' LF ('complete' | 'partial') latest files aclSave LF
 *               ( 'local' name LF )* ( kind name revision value saved? LF )*
 *               ( 'baselines' LF ( kind name value ( state value )? LF )* )? checksum LF
 *   format 1 := 'cairn-settings 1' LF ( kind name revision value ( value value ('own' | 'shared') )? LF )* checksum LF
 *   kind     := 'directive' | 'user'
 *   value    := '=' text | '-'          '-' is an absent user; name and text are URL-encoded
 *   checksum := the CRC-32C of the preceding lines, in hexadecimal
 * </pre>
 *
 * <p>Fields are separated by one space. Only a node's own file has {@linkplain FileBaseline baselines}, which in format 1 are
 * the last three fields.
 *
 * <p><i>Immutable.</i>
 */
final class SettingsText {
    static final String FORMAT = "cairn-settings ";
    static final String FORMAT_1 = FORMAT + "1";
    static final String FORMAT_2 = FORMAT + "2";

    private static final String BASELINES = "baselines";

    private SettingsText() {}

    /** The text in format 2. Format 1 is only read: from the files of release 1.3, and from a new group of release 1.5. */
    static String encode(SettingsDocument document, @Nullable Map<Setting, FileBaseline> baselines) {
        Revisions revisions = document.revisions();
        List<String> lines = new ArrayList<>(List.of(FORMAT_2));
        lines.add((document.isComplete() ? "complete " : "partial ") + revisions.latest() + " " + revisions.files()
                + " " + revisions.aclSave());
        document.localUsers().forEach(user -> lines.add("local " + escape(user.name())));
        document.entries()
                .forEach((setting, entry) -> lines.add(fields(setting, entry)
                        + (Objects.equals(entry.value(), entry.saved()) ? "" : field(entry.saved()))));
        if (baselines != null) {
            lines.add(BASELINES);
            new TreeMap<>(baselines).forEach((setting, baseline) -> lines.add(fields(setting, baseline)));
        }
        return StateFile.withChecksum(String.join("\n", lines) + "\n");
    }

    private static String fields(Setting setting, Entry entry) {
        return fields(setting) + " " + entry.revision() + field(entry.value());
    }

    private static String fields(Setting setting, FileBaseline baseline) {
        boolean isPlain = baseline.equals(FileBaseline.of(baseline.value()));
        return fields(setting)
                + field(baseline.value())
                + (isPlain ? "" : " " + baseline.state().code() + field(baseline.seen()));
    }

    private static String fields(Setting setting) {
        return setting.kind().code() + " " + escape(setting.name());
    }

    private static String field(@Nullable String value) {
        return value == null ? " -" : " =" + escape(value);
    }

    private static String escape(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** Parses either format, or throws an {@link IllegalArgumentException}. */
    static SettingsFile parse(String text) {
        String body = StateFile.verified(text);
        if (body == null) {
            throw new IllegalArgumentException("checksum mismatch");
        }
        List<List<String>> lines =
                body.lines().skip(1).map(line -> List.of(line.split(" ", -1))).toList();
        if (body.startsWith(FORMAT_1 + "\n")) {
            return parseFormat1(lines);
        }
        require(body.startsWith(FORMAT_2 + "\n"), "unknown format");
        int end = lines.indexOf(List.of(BASELINES));
        return end < 0
                ? new SettingsFile(parseDocument(lines), null, false)
                : new SettingsFile(
                        parseDocument(lines.subList(0, end)),
                        parseBaselines(lines.subList(end + 1, lines.size())),
                        false);
    }

    private static SettingsDocument parseDocument(List<List<String>> lines) {
        List<String> header = lines.isEmpty() ? List.of() : lines.get(0);
        require(header.size() == 4 && header.get(0).matches("complete|partial"), "invalid header");
        Set<Setting> local = new TreeSet<>();
        Map<Setting, Entry> entries = new TreeMap<>();
        for (List<String> fields : lines.subList(1, lines.size())) {
            if (fields.size() == 2 && fields.get(0).equals("local")) {
                local.add(Setting.user(unescape(fields.get(1))));
            } else {
                require(fields.size() == 4 || fields.size() == 5, "invalid entry");
                entries.put(
                        setting(fields),
                        new Entry(
                                Long.parseLong(fields.get(2)),
                                value(fields.get(3)),
                                value(fields.get(fields.size() - 1))));
            }
        }
        Revisions revisions = new Revisions(
                Long.parseLong(header.get(1)), Long.parseLong(header.get(2)), Long.parseLong(header.get(3)));
        return new SettingsDocument(revisions, header.get(0).equals("complete"), local, entries);
    }

    private static Map<Setting, FileBaseline> parseBaselines(List<List<String>> lines) {
        Map<Setting, FileBaseline> baselines = new HashMap<>();
        for (List<String> fields : lines) {
            require(fields.size() == 3 || fields.size() == 5, "invalid baseline");
            FileBaseline plain = FileBaseline.of(value(fields.get(2)));
            baselines.put(
                    setting(fields),
                    fields.size() == 3
                            ? plain
                            : plain.with(
                                    FileState.valueOf(fields.get(3).toUpperCase(Locale.ROOT)), value(fields.get(4))));
        }
        return baselines;
    }

    /** Format 1 does not tell whether a change was saved. It counts as saved, so that no file undoes it. */
    private static SettingsFile parseFormat1(List<List<String>> lines) {
        Map<Setting, Entry> entries = new TreeMap<>();
        Map<Setting, FileBaseline> baselines = new HashMap<>();
        for (List<String> fields : lines) {
            require(fields.size() == 4 || (fields.size() == 7 && fields.get(6).matches("own|shared")), "invalid entry");
            String value = value(fields.get(3));
            entries.put(setting(fields), new Entry(Long.parseLong(fields.get(2)), value, value));
            if (fields.size() == 7) {
                FileState state = fields.get(6).equals("own") && value != null ? FileState.LOCAL : FileState.STALE;
                baselines.put(setting(fields), new FileBaseline(value(fields.get(4)), state, value(fields.get(5))));
            }
        }
        long latest = entries.values().stream().mapToLong(Entry::revision).max().orElse(0);
        return new SettingsFile(
                new SettingsDocument(new Revisions(latest, 0, 0), false, Set.of(), entries), baselines, true);
    }

    private static Setting setting(List<String> fields) {
        return new Setting(Setting.Kind.valueOf(fields.get(0).toUpperCase(Locale.ROOT)), unescape(fields.get(1)));
    }

    private static @Nullable String value(String field) {
        require(field.equals("-") || field.startsWith("="), "invalid value");
        return field.equals("-") ? null : unescape(field.substring(1));
    }

    private static String unescape(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
