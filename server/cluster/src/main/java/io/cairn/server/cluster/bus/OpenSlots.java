package io.cairn.server.cluster.bus;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The slot migrations in progress on a primary, which its successor must know about. The text form is used on the
 * cluster bus and in {@code nodes.conf}:
 *
 * <pre>
 *     configEpoch,version[,&gt;id:slot | ,&lt;id:slot | ,?id:slot | ,=id]...
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param configEpoch the primary's config epoch, which rises when it takes over slots
 * @param version increases with every change
 * @param migrating the migrating slots, each with the ID of its target
 * @param importing the importing slots, each with the ID of its source
 * @param claiming the first slot of each atomic migration that the primary is about to claim, with the ID of its source
 * @param targets the IDs of the nodes that may be taking over slots in an atomic migration
 */
public record OpenSlots(
        long configEpoch,
        long version,
        Map<Integer, String> migrating,
        Map<Integer, String> importing,
        Map<Integer, String> claiming,
        Set<String> targets) {
    /** The state of a shard with asynchronous replication, which does not replicate its open slots. */
    public static final OpenSlots NONE = new OpenSlots(0, 0, Map.of(), Map.of(), Map.of(), Set.of());

    /** Makes sorted copies, so that an election asks the other nodes in the same order in every process. */
    public OpenSlots {
        migrating = Collections.unmodifiableMap(new TreeMap<>(migrating));
        importing = Collections.unmodifiableMap(new TreeMap<>(importing));
        claiming = Collections.unmodifiableMap(new TreeMap<>(claiming));
        targets = Collections.unmodifiableSet(new TreeSet<>(targets));
    }

    /** Returns whether this state supersedes the other one. */
    public boolean isNewerThan(OpenSlots other) {
        return configEpoch != other.configEpoch ? configEpoch > other.configEpoch : version > other.version;
    }

    /** Returns whether no migration is in progress. */
    public boolean isEmpty() {
        return migrating.isEmpty() && importing.isEmpty() && claiming.isEmpty() && targets.isEmpty();
    }

    /** Returns the same content with the next version. */
    public OpenSlots next() {
        return new OpenSlots(configEpoch, version + 1, migrating, importing, claiming, targets);
    }

    /** Returns the text form, which contains no whitespace. */
    public String encode() {
        StringJoiner text = new StringJoiner(",").add(configEpoch + "," + version);
        migrating.forEach((slot, id) -> text.add(">" + id + ":" + slot));
        importing.forEach((slot, id) -> text.add("<" + id + ":" + slot));
        claiming.forEach((slot, id) -> text.add("?" + id + ":" + slot));
        targets.forEach(id -> text.add("=" + id));
        return text.toString();
    }

    /**
     * Parses the text form.
     *
     * @throws IllegalArgumentException if the text is invalid
     */
    public static OpenSlots parse(String text) {
        String[] words = text.split(",", -1);
        require(words.length >= 2);
        Map<Integer, String> migrating = new TreeMap<>();
        Map<Integer, String> importing = new TreeMap<>();
        Map<Integer, String> claiming = new TreeMap<>();
        Set<String> targets = new TreeSet<>();
        for (int i = 2; i < words.length; i++) {
            String[] parts = words[i].split(":", -1);
            require(!parts[0].isEmpty() && Layout.isId(parts[0].substring(1)));
            char kind = parts[0].charAt(0);
            String id = parts[0].substring(1);
            if (kind == '=' && parts.length == 1) {
                targets.add(id);
            } else {
                require((kind == '>' || kind == '<' || kind == '?') && parts.length == 2);
                Map<Integer, String> slots = kind == '>' ? migrating : kind == '<' ? importing : claiming;
                slots.put((int) number(parts[1], Layout.SLOTS - 1), id);
            }
        }
        return new OpenSlots(
                number(words[0], Long.MAX_VALUE / 2),
                number(words[1], Long.MAX_VALUE / 2),
                migrating,
                importing,
                claiming,
                targets);
    }

    private static long number(String text, long max) {
        long value = Long.parseLong(text);
        require(value >= 0 && value <= max);
        return value;
    }

    private static void require(boolean holds) {
        if (!holds) {
            throw new IllegalArgumentException("invalid list of open slots");
        }
    }
}
