package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsFields.escape;
import static io.cairn.server.cluster.settings.SettingsFields.name;
import static io.cairn.server.cluster.settings.SettingsFields.unescape;
import static io.cairn.server.cluster.settings.SettingsFields.value;

import io.cairn.platform.files.StateFile;
import io.cairn.server.cluster.settings.SettingsEntries.Entry;
import io.cairn.server.settings.Setting;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The text of the shared settings, as the members exchange, store and archive it.
 *
 * <pre>
 *   format 2 := 'cairn-settings 2' LF ('complete' | 'partial') revision files aclSave LF
 *               ( 'local' name LF )* ( kind name revision value saved? LF )*
 *               ( 'baselines' LF line* )? checksum LF
 *   format 1 := 'cairn-settings 1' LF ( kind name revision value baseline? LF )* checksum LF
 *   changes  := 'cairn-changes' base LF ('complete' | 'partial') revision files aclSave LF
 *               ( 'local' name LF )* ( kind name revision value LF | 'removed' kind name LF )* checksum LF
 *   base     := the hash code of the {@link SettingsEntries} to which the changes apply
 *   kind     := 'directive' | 'user'
 *   value    := '=' text | '-'          '-' is an absent user; name and text are URL-encoded
 *   checksum := the CRC-32C of the preceding lines, in hexadecimal
 * </pre>
 *
 * <p>Fields are separated by one space. Releases up to 1.5 describe the files of the nodes in {@code files}, {@code saved},
 * the baselines, and the three fields of a {@code baseline}. These are skipped, and {@code files} is written as a copy of
 * {@code aclSave}.
 *
 * <p>{@link SettingsJournal} defines format 3, and {@link SealedPasswords} format 4.
 *
 * <p>In a group that does not share, the text has the entry {@code group-share-settings no}. It is {@code partial}, and
 * lists only the changes, while the users exceed the limits, or differ between the members of an upgraded group.
 *
 * <p>A member whose file has baselines, or that has no file, shares only if {@code group-share-settings yes} is set
 * explicitly or its primary shares. Without sharing, a file in format 1 is ignored.
 *
 * <p><i>Immutable.</i>
 */
final class SettingsText {
    static final String FORMAT = "cairn-settings ";
    static final String FORMAT_1 = FORMAT + "1";
    static final String FORMAT_2 = FORMAT + "2";

    private static final String CHANGES = "cairn-changes ";
    private static final String REMOVED = "removed";

    private SettingsText() {}

    /** The text in format 2. Format 1 is only read: from the files of releases 1.3 to 1.5. */
    static String encode(SettingsDocument document) {
        return StateFile.withChecksum(
                FORMAT_2 + "\n" + header(document) + document.entries().text());
    }

    /** An upper bound of the length of {@link #encode}, which it exceeds only if the checksum is short. */
    static long length(SettingsDocument document) {
        return (FORMAT_2 + "\n" + header(document) + "ffffffff\n").length()
                + document.entries().length();
    }

    /** The text with which {@link #parseNext} turns one document into another. */
    static String encodeChanges(SettingsDocument from, SettingsDocument to) {
        StringBuilder text = new StringBuilder(changesHeader(from)).append(header(to));
        for (Setting setting : to.entries().differences(from.entries())) {
            Entry entry = to.entries().get(setting);
            text.append(entry == null ? REMOVED + " " + name(setting) + "\n" : entry.line(setting));
        }
        return StateFile.withChecksum(text.toString());
    }

    private static String changesHeader(SettingsDocument base) {
        return CHANGES + base.entries().hashCode() + "\n";
    }

    private static String header(SettingsDocument document) {
        StringBuilder text = new StringBuilder((document.isComplete() ? "complete " : "partial ") + document.revision()
                + " " + document.aclSave() + " " + document.aclSave() + "\n");
        document.localUsers().forEach(user -> text.append("local " + escape(user.name()) + "\n"));
        return text.toString();
    }

    /** Parses format 1 or 2, or throws an {@link IllegalArgumentException}. */
    static SettingsFile parse(String text) {
        String body = verified(text);
        List<List<String>> lines = fields(body);
        if (body.startsWith(FORMAT_1 + "\n")) {
            return new SettingsFile(parseFormat1(lines), true);
        }
        require(body.startsWith(FORMAT_2 + "\n"), "unknown format");
        int end = lines.indexOf(List.of("baselines"));
        return new SettingsFile(parseFormat2(end < 0 ? lines : lines.subList(0, end), SettingsEntries.NONE), end >= 0);
    }

    /** Like {@link #parse}, but also accepts the changes of the document that precedes the text, if there is one. */
    static SettingsDocument parseNext(String text, @Nullable SettingsDocument previous) {
        if (previous == null || !text.startsWith(CHANGES)) {
            return parse(text).document();
        }
        require(text.startsWith(changesHeader(previous)), "the changes belong to other settings");
        return parseFormat2(fields(verified(text)), previous.entries());
    }

    /** The lines that precede the checksum. */
    static String verified(String text) {
        String body = StateFile.verified(text);
        if (body == null) {
            throw new IllegalArgumentException("checksum mismatch");
        }
        return body;
    }

    /** The fields of each line after the first. */
    static List<List<String>> fields(String body) {
        return body.lines().skip(1).map(line -> List.of(line.split(" ", -1))).toList();
    }

    private static SettingsDocument parseFormat2(List<List<String>> lines, SettingsEntries base) {
        List<String> header = lines.isEmpty() ? List.of() : lines.get(0);
        require(header.size() == 4 && header.get(0).matches("complete|partial"), "invalid header");
        Set<Setting> local = new TreeSet<>();
        Map<Setting, @Nullable Entry> entries = new TreeMap<>();
        for (List<String> fields : lines.subList(1, lines.size())) {
            if (fields.size() == 2 && fields.get(0).equals("local")) {
                local.add(Setting.user(unescape(fields.get(1))));
            } else if (fields.size() == 3 && fields.get(0).equals(REMOVED)) {
                entries.put(setting(fields.subList(1, 3)), null);
            } else {
                require(fields.size() == 4 || fields.size() == 5, "invalid entry");
                entries.put(setting(fields), entry(fields));
            }
        }
        return new SettingsDocument(
                Long.parseLong(header.get(1)),
                Long.parseLong(header.get(3)),
                header.get(0).equals("complete"),
                local,
                base.with(entries));
    }

    private static SettingsDocument parseFormat1(List<List<String>> lines) {
        Map<Setting, Entry> entries = new TreeMap<>();
        for (List<String> fields : lines) {
            require(fields.size() == 4 || fields.size() == 7, "invalid entry");
            entries.put(setting(fields), entry(fields));
        }
        long latest = entries.values().stream().mapToLong(Entry::revision).max().orElse(0);
        return new SettingsDocument(latest, 0, false, Set.of(), SettingsEntries.NONE.with(entries));
    }

    private static Setting setting(List<String> fields) {
        return new Setting(Setting.Kind.valueOf(fields.get(0).toUpperCase(Locale.ROOT)), unescape(fields.get(1)));
    }

    private static Entry entry(List<String> fields) {
        return new Entry(Long.parseLong(fields.get(2)), value(fields.get(3)));
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
