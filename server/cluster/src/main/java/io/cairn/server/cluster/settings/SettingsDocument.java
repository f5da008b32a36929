package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsEntries.Entry;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The users and the shareable directives of a group. {@link SettingsText} has its formats.
 *
 * <p>A <i>complete</i> document lists all users, so a deleted one needs no entry. A partial one has only the changes. It
 * comes from a group whose users do not fit, or from one of an earlier release whose members have different users.
 *
 * <p>A group that does not share its settings records that as an entry for {@link #SHARING}.
 *
 * <p><i>Immutable.</i>
 *
 * @param revision rises by one with each change
 * @param aclSave the last revision at which the primary ran ACL SAVE, or 0
 * @param localUsers the replication users, which a complete document omits without deleting them
 */
record SettingsDocument(
        long revision, long aclSave, boolean isComplete, Set<Setting> localUsers, SettingsEntries entries) {
    /** Stands for no document, and is neither stored nor sent. */
    static final SettingsDocument EMPTY = new SettingsDocument(0, 0, false, Set.of(), SettingsEntries.NONE);

    static final Setting DEFAULT_USER = Setting.user(Users.DEFAULT);
    static final Setting SHARING = Setting.directive(GroupDirectives.SHARE_SETTINGS.name());

    private static final Entry ABSENT = new Entry(0, null);

    SettingsDocument {
        localUsers = Collections.unmodifiableSet(new TreeSet<>(localUsers));
    }

    /** Whether this document decides on a setting, which it may do by omitting a user. */
    boolean covers(Setting setting) {
        return entries.get(setting) != null
                || (isComplete && setting.isUser() && !localUsers.contains(setting) && !setting.equals(DEFAULT_USER));
    }

    /** The entry of a setting, or one without a value. */
    Entry entry(Setting setting) {
        return Objects.requireNonNullElse(entries.get(setting), ABSENT);
    }

    @Nullable
    String value(Setting setting) {
        return entry(setting).value();
    }

    /** Whether it decides on any user or directive other than {@link #SHARING}. */
    boolean hasValues() {
        return isComplete || entries.settings().anyMatch(setting -> !setting.equals(SHARING));
    }

    long nextRevision() {
        return revision + 1;
    }

    /** The next revision, with these entries. */
    SettingsDocument with(Map<Setting, Entry> changes) {
        Map<Setting, @Nullable Entry> next = new HashMap<>();
        changes.forEach((setting, entry) -> next.put(setting, isComplete && entry.value() == null ? null : entry));
        Set<Setting> local = new TreeSet<>(localUsers);
        local.removeAll(changes.keySet());
        return new SettingsDocument(nextRevision(), aclSave, isComplete, local, entries.with(next));
    }

    /** This revision, as one that lists all users. It omits the replication user, unless that has been shared before. */
    SettingsDocument completed(Setting replicationUser) {
        Set<Setting> local = new TreeSet<>(localUsers);
        if (value(replicationUser) == null) {
            local.add(replicationUser);
        }
        return new SettingsDocument(
                revision,
                aclSave,
                true,
                local,
                without((setting, entry) -> entry.value() == null).entries());
    }

    /** The next revision, which makes every member write its ACL file. */
    SettingsDocument saved() {
        return new SettingsDocument(nextRevision(), nextRevision(), isComplete, localUsers, entries);
    }

    /** What stays in effect outside the group and in its backups: the users, and the directives that commands have set. */
    SettingsDocument detached() {
        SettingsDocument kept =
                without((setting, entry) -> setting.equals(SHARING) || (!setting.isUser() && entry.revision() == 0));
        return kept.hasValues() ? new SettingsDocument(revision, 0, isComplete, localUsers, kept.entries()) : EMPTY;
    }

    /** This revision, which leaves these users to the files. */
    SettingsDocument omitting(Set<Setting> users) {
        Set<Setting> local = new TreeSet<>(localUsers);
        if (isComplete) {
            local.addAll(users);
        }
        return new SettingsDocument(
                revision,
                aclSave,
                isComplete,
                local,
                without((setting, entry) -> users.contains(setting)).entries());
    }

    /** Whether it records that the group does not share its settings. */
    boolean isTurnedOff() {
        return entries.get(SHARING) != null;
    }

    /** This revision, with that record. {@code command} is the revision of the command that has ended the sharing, or 0. */
    SettingsDocument turnedOff(long command) {
        return replacing(Map.of(SHARING, new Entry(command, "no")));
    }

    /** This revision, with these entries. */
    SettingsDocument replacing(Map<Setting, Entry> replaced) {
        return new SettingsDocument(revision, aclSave, isComplete, localUsers, entries.with(replaced));
    }

    private SettingsDocument without(BiPredicate<Setting, Entry> isRemoved) {
        return new SettingsDocument(revision, aclSave, isComplete, localUsers, entries.without(isRemoved));
    }
}
