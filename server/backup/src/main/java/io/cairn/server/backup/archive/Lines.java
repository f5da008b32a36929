package io.cairn.server.backup.archive;

import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The text format of manifests and headers: a first line with the kind and version, then lines of a name and a value.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Lines {
    private final ArchiveFile file;
    private final int version;
    private final Map<String, List<String>> values = new LinkedHashMap<>();

    private Lines(ArchiveFile file, int version) {
        this.file = file;
        this.version = version;
    }

    /**
     * Parses a text.
     *
     * @param file the file that contains it, for error messages
     * @param kind the expected start of the first line
     * @param version the latest supported version
     */
    public static Lines parse(ArchiveFile file, String text, String kind, int version) throws IOException {
        String[] lines = text.split("\n", -1);
        if (!lines[0].startsWith(kind + " ")) {
            throw new CorruptBackupException(file, "is damaged: it does not begin with \"" + kind + "\"");
        }
        String found = lines[0].substring(kind.length() + 1);
        if (!found.matches("[1-9][0-9]{0,8}")) {
            throw new CorruptBackupException(file, "is damaged: it has no version");
        }
        if (Integer.parseInt(found) > version) {
            throw new IOException("file " + file + " has version " + found + ", this Cairn reads up to " + version
                    + ": use the version of Cairn that wrote it, or a later one");
        }
        Lines parsed = new Lines(file, Integer.parseInt(found));
        for (int i = 1; i < lines.length; i++) {
            int space = lines[i].indexOf(' ');
            if (space > 0) {
                parsed.values
                        .computeIfAbsent(lines[i].substring(0, space), name -> new ArrayList<>())
                        .add(lines[i].substring(space + 1));
            }
        }
        return parsed;
    }

    public int version() {
        return version;
    }

    /** The only value of a name, or an empty string if there is none. */
    String optional(String name) throws IOException {
        return all(name).isEmpty() ? "" : one(name);
    }

    /** All values of a name. */
    public List<String> all(String name) {
        return values.getOrDefault(name, List.of());
    }

    /** The only value of a name. */
    public String one(String name) throws IOException {
        List<String> found = all(name);
        if (found.size() != 1) {
            throw new CorruptBackupException(file, "is damaged: it has " + found.size() + " lines \"" + name + "\"");
        }
        return found.get(0);
    }

    /** The only value of a name, a number. */
    public long number(String name) throws IOException {
        return parsed(one(name));
    }

    private long parsed(String text) throws IOException {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new CorruptBackupException(file, "is damaged: \"" + text + "\" is not a number", e);
        }
    }

    /** The error for a line whose value cannot be parsed. */
    CorruptBackupException invalid(String name) {
        return new CorruptBackupException(file, "is damaged: its line \"" + name + "\" is invalid");
    }

    /** The replication ids under {@code id} and {@code former}. */
    WalIdentity identity() throws IOException {
        List<WalIdentity.Former> formers = new ArrayList<>();
        for (String former : all("former")) {
            String[] words = former.split(" ", 2);
            formers.add(new WalIdentity.Former(words[0], words.length < 2 ? -1 : parsed(words[1])));
        }
        try {
            return new WalIdentity(one("id"), formers);
        } catch (IllegalArgumentException e) {
            throw new CorruptBackupException(file, "is damaged: " + e.getMessage(), e);
        }
    }

    /** Writes replication ids in the form that {@link #identity} reads. */
    static void write(StringBuilder text, WalIdentity identity) {
        text.append("id ").append(identity.id()).append('\n');
        for (WalIdentity.Former former : identity.formers()) {
            text.append("former ")
                    .append(former.id())
                    .append(' ')
                    .append(former.end())
                    .append('\n');
        }
    }
}
