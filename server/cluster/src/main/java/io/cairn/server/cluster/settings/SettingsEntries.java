package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Users;
import io.cairn.server.settings.Setting;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a {@link SettingsDocument}, in hash buckets that its revisions have in common. A change, and a comparison of
 * two revisions, therefore visit only the entries of the buckets that differ.
 *
 * <p><i>Immutable.</i>
 */
final class SettingsEntries {
    /**
     * @param revision that of the command that has set it, or 0 if it was seeded
     * @param value the directive's value or the user's rules, or null if the user was deleted
     */
    record Entry(long revision, @Nullable String value) {
        /** Its line in {@link SettingsText}, with the line feed. */
        String line(Setting setting) {
            return SettingsFields.name(setting) + " " + revision + " " + SettingsFields.field(value) + "\n";
        }
    }

    /** A group with the maximum number of users has about forty in a bucket. */
    private static final int BUCKETS = 512;

    /**
     * @param text the lines of the entries in {@link SettingsText}
     * @param users the number of users that exist, without {@code default}
     */
    private record Bucket(Map<Setting, Entry> entries, String text, int users) {
        static Bucket of(Map<Setting, Entry> sorted) {
            StringBuilder text = new StringBuilder();
            sorted.forEach((setting, entry) -> text.append(entry.line(setting)));
            long users = sorted.entrySet().stream()
                    .filter(each -> each.getKey().isUser() && each.getValue().value() != null)
                    .filter(each -> !each.getKey().name().equals(Users.DEFAULT))
                    .count();
            return new Bucket(sorted, text.toString(), (int) users);
        }
    }

    static final SettingsEntries NONE = new SettingsEntries(
            Stream.generate(() -> new Bucket(Map.of(), "", 0)).limit(BUCKETS).toArray(Bucket[]::new));

    private final Bucket[] buckets;

    private SettingsEntries(Bucket[] buckets) {
        this.buckets = buckets;
    }

    /** Only the name counts, because the hash code of an enum differs between processes. */
    private static int index(Setting setting) {
        return Math.floorMod(setting.name().hashCode(), BUCKETS);
    }

    @Nullable
    Entry get(Setting setting) {
        return buckets[index(setting)].entries().get(setting);
    }

    /** The settings that have an entry, in no useful order. */
    Stream<Setting> settings() {
        return Stream.of(buckets).flatMap(bucket -> bucket.entries().keySet().stream());
    }

    /** A copy with these entries. Null removes one. */
    SettingsEntries with(Map<Setting, ? extends @Nullable Entry> changes) {
        Map<Integer, Map<Setting, Entry>> changed = new HashMap<>();
        changes.forEach((setting, entry) -> changed.computeIfAbsent(
                        index(setting), at -> new TreeMap<>(buckets[at].entries()))
                .compute(setting, (key, former) -> entry));
        Bucket[] next = buckets.clone();
        changed.forEach((at, entries) -> next[at] = Bucket.of(entries));
        return new SettingsEntries(next);
    }

    /** A copy without the selected entries. It visits all of them. */
    SettingsEntries without(BiPredicate<Setting, Entry> isRemoved) {
        Map<Setting, @Nullable Entry> removed = new HashMap<>();
        for (Bucket bucket : buckets) {
            bucket.entries().forEach((setting, entry) -> {
                if (isRemoved.test(setting, entry)) {
                    removed.put(setting, null);
                }
            });
        }
        return with(removed);
    }

    /** The settings that have another entry there, or an entry on only one side. */
    Set<Setting> differences(SettingsEntries other) {
        Set<Setting> found = new TreeSet<>();
        for (int i = 0; i < BUCKETS; i++) {
            if (!buckets[i].text().equals(other.buckets[i].text())) {
                found.addAll(buckets[i].entries().keySet());
                found.addAll(other.buckets[i].entries().keySet());
            }
        }
        found.removeIf(setting -> Objects.equals(get(setting), other.get(setting)));
        return found;
    }

    /** The lines of all entries. */
    String text() {
        return Stream.of(buckets).map(Bucket::text).collect(Collectors.joining());
    }

    /** The length of {@link #text}. */
    long length() {
        return Stream.of(buckets).mapToLong(bucket -> bucket.text().length()).sum();
    }

    /** The number of users that exist, without {@code default}. */
    int users() {
        return Stream.of(buckets).mapToInt(Bucket::users).sum();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SettingsEntries that && Arrays.equals(texts(), that.texts());
    }

    /** It is the same in every process, so it can identify the entries to another node. */
    @Override
    public int hashCode() {
        return Arrays.hashCode(texts());
    }

    private String[] texts() {
        return Stream.of(buckets).map(Bucket::text).toArray(String[]::new);
    }

    @Override
    public String toString() {
        return settings().sorted().toList().toString();
    }
}
