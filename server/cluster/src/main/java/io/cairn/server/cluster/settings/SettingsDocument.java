package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Users;
import io.cairn.server.settings.Setting;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The users of a group, and the directives that were changed at runtime on its primaries. {@link SettingsText} has its
 * formats.
 *
 * <p>A <i>complete</i> document lists all users, so a deleted one needs no entry. A group starts with a partial one, which
 * has only the changes.
 *
 * <p><i>Immutable.</i>
 *
 * @param localUsers the replication users, which a complete document omits without deleting them
 */
record SettingsDocument(Revisions revisions, boolean isComplete, Set<Setting> localUsers, Map<Setting, Entry> entries) {
    /**
     * @param latest rises by one with each change
     * @param files the last revision at which the primary saved its users, or took some from its files
     * @param aclSave the last revision at which it saved them
     */
    record Revisions(long latest, long files, long aclSave) {}

    /**
     * @param revision that of its last change, so that repeating a change overrides the local changes of replicas; 0 for a
     *     user that is as it was configured
     * @param value the directive's value or the user's rules, or null if the user was deleted
     * @param saved what the ACL file of a single server would have. Without an ACL file it equals the value
     */
    record Entry(
            long revision, @Nullable String value, @Nullable String saved) {
        boolean isEmpty() {
            return value == null && saved == null;
        }

        boolean isSaved() {
            return Objects.equals(value, saved);
        }
    }

    static final SettingsDocument EMPTY = new SettingsDocument(new Revisions(0, 0, 0), false, Set.of(), Map.of());
    static final Setting DEFAULT_USER = Setting.user(Users.DEFAULT);

    /** The deletion of an unknown user is kept for this many revisions, because a replica may have that user locally. */
    static final int DELETION_REVISIONS = 100;

    private static final Entry ABSENT = new Entry(0, null, null);

    SettingsDocument {
        localUsers = Collections.unmodifiableSet(new TreeSet<>(localUsers));
        entries = Collections.unmodifiableMap(new TreeMap<>(entries));
    }

    /** Whether this document decides on a setting, which it may do by omitting a user. */
    boolean covers(Setting setting) {
        return entries.containsKey(setting)
                || (isComplete && setting.isUser() && !localUsers.contains(setting) && !setting.equals(DEFAULT_USER));
    }

    /** The entry of a setting, or an empty one. */
    Entry entry(Setting setting) {
        return entries.getOrDefault(setting, ABSENT);
    }

    long nextRevision() {
        return revisions.latest() + 1;
    }

    /** The next revision, with these entries. */
    SettingsDocument with(Map<Setting, Entry> changes) {
        Map<Setting, Entry> next = new TreeMap<>(entries);
        next.putAll(changes);
        if (isComplete) {
            next.entrySet()
                    .removeIf(each -> each.getValue().isEmpty()
                            && (!entry(each.getKey()).isEmpty()
                                    || each.getValue().revision() <= Math.max(0, nextRevision() - DELETION_REVISIONS)));
        }
        Set<Setting> local = new TreeSet<>(localUsers);
        local.removeAll(changes.keySet());
        return new SettingsDocument(
                new Revisions(nextRevision(), revisions.files(), revisions.aclSave()), isComplete, local, next);
    }

    /** This revision, without some entries. */
    SettingsDocument without(Collection<Setting> settings) {
        Map<Setting, Entry> next = new TreeMap<>(entries);
        settings.forEach(next::remove);
        return new SettingsDocument(revisions, isComplete, localUsers, next);
    }

    /** This revision, as one that has come from the primary's files. */
    SettingsDocument fromFiles() {
        long latest = revisions.latest();
        return new SettingsDocument(
                new Revisions(latest, latest, revisions.aclSave()), isComplete, localUsers, entries);
    }

    /** The next revision, in which all users are saved. */
    SettingsDocument saved() {
        Map<Setting, Entry> saved = new TreeMap<>(entries);
        saved.replaceAll((setting, entry) -> new Entry(entry.revision(), entry.value(), entry.value()));
        long next = nextRevision();
        return new SettingsDocument(
                new Revisions(next, next, next),
                isComplete,
                localUsers,
                with(saved).entries());
    }

    /** The next revision, which also has those of the primary's users that this one does not cover. */
    SettingsDocument completed(Map<Setting, String> users, Setting replicationUser) {
        Set<Setting> local = new TreeSet<>(localUsers);
        if (entry(replicationUser).isEmpty()) {
            local.add(replicationUser);
        }
        Map<Setting, Entry> all = new TreeMap<>(entries);
        all.values().removeIf(Entry::isEmpty);
        users.forEach((user, rules) -> {
            if (!covers(user) && !local.contains(user)) {
                all.put(user, new Entry(0, rules, rules));
            }
        });
        return new SettingsDocument(revisions, true, local, all).with(Map.of());
    }
}
