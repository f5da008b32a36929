package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.DEFAULT_USER;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Suspension;
import io.cairn.server.acl.User;
import io.cairn.server.acl.Users;
import io.cairn.server.info.InfoSection;
import io.cairn.server.settings.Setting;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses the logins of shared users that an operator has revoked in this node's files. Such a user is <i>suspended</i>: it
 * logs in only with a password that both the files and the group have, so the files still grant nothing.
 *
 * <ul>
 *   <li>A start compares the files with the {@link FileLogins}.
 *   <li>A command that changes the user decides on all edits that precede it, whether or not the node has restarted since.
 *   <li>One administrator is spared if no other could log in.
 *   <li>{@code default} is spared if its password is an argument. The Helm chart restarts the nodes with a new one, and only
 *       then logs in to share it.
 * </ul>
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}</i>, except for {@link #addTo}.
 */
final class Suspensions {
    private static final Logger LOG = LoggerFactory.getLogger(Suspensions.class);

    final FileLogins logins;

    private final LiveSettings live;
    private final Supplier<SettingsDocument> shared;
    private final Predicate<Setting> isShared;
    private final Supplier<ConfiguredSettings> currentFiles;
    private final Set<Setting> foundAtStart = new HashSet<>(); // until the first document from a primary
    private boolean sparesDefault;
    private volatile List<Setting> suspended = List.of();
    private volatile @Nullable Setting spared;

    Suspensions(
            FileLogins logins,
            LiveSettings live,
            Supplier<SettingsDocument> shared,
            Predicate<Setting> isShared,
            Supplier<ConfiguredSettings> currentFiles) {
        this.live = live;
        this.shared = shared;
        this.isShared = isShared;
        this.currentFiles = currentFiles;
        this.logins = logins;
    }

    /** Finds the edits since the last run. Call it once, before {@link #enforce}. */
    void compare(ConfiguredSettings files, boolean isDefaultAnArgument) {
        SettingsDocument document = shared.get();
        Set<Setting> users = new HashSet<>(logins.users());
        users.addAll(files.users());
        for (Setting user : users) {
            long revision = document.entry(user).revision();
            if (!logins.isStored() && revision > 0 && revision <= document.aclSave()) {
                logins.savedEarlier(user, files.value(user));
            } else if (logins.read(user, files.value(user), document.value(user))) {
                foundAtStart.add(user);
            }
        }
        if (document.equals(
                SettingsDocument.EMPTY)) { // It has been deleted, so the changes in the next one have no date.
            foundAtStart.addAll(logins.revoked().keySet());
        }
        // An edit that has just been found may concern a change that this node has yet to receive.
        logins.revoked().forEach((user, left) -> {
            if (!foundAtStart.contains(user) && !UserRules.revokes(document.value(user), left)) {
                logins.settle(user);
            }
        });
        sparesDefault = isDefaultAnArgument && UserRules.isEnabled(files.value(DEFAULT_USER));
    }

    /** Runs ACL SAVE or CONFIG REWRITE, whose changes of the files are no edits. */
    void saving(Runnable work) {
        ConfiguredSettings before = currentFiles.get();
        work.run();
        ConfiguredSettings after = currentFiles.get();
        Set<Setting> users = new HashSet<>(before.users());
        users.addAll(after.users());
        users.stream()
                .filter(user -> !Objects.equals(before.value(user), after.value(user)))
                .forEach(user -> logins.saved(user, after.value(user)));
        if (!Objects.equals(before.required(), after.required())) {
            logins.savedRequirepass(after.required());
        }
    }

    /** Notes that a command has set or deleted these settings. */
    void decide(Collection<Setting> changed) {
        List<Setting> users = changed.stream().filter(Setting::isUser).toList();
        if (!users.isEmpty()) {
            ConfiguredSettings files = currentFiles.get();
            for (Setting user : users) {
                logins.read(user, files.value(user), null);
                logins.settle(user);
                foundAtStart.remove(user);
            }
        }
        enforce();
    }

    /** Like {@link #decide}, for a document from the primary. The first one has changes that may precede the edits. */
    void received(Collection<Setting> changed) {
        List<Setting> later =
                changed.stream().filter(user -> !foundAtStart.contains(user)).toList();
        foundAtStart.clear();
        decide(later);
    }

    /** Brings the accounts in line with the edits. */
    void enforce() {
        Users users = live.users();
        Map<Setting, Suspension> next = new TreeMap<>();
        logins.revoked().forEach((user, left) -> {
            if (isShared.test(user)
                    && !(sparesDefault && user.equals(DEFAULT_USER))
                    && UserRules.revokes(shared.get().value(user), left)) {
                next.put(user, new Suspension(UserRules.isEnabled(left), UserRules.hashes(left)));
            }
        });
        spared = lastAdministrator(next, users);
        next.keySet().removeIf(user -> user.equals(spared));
        Set<Setting> affected = new HashSet<>(suspended);
        affected.addAll(next.keySet());
        for (Setting user : affected) {
            Account account = users.find(user.name());
            if (account != null) {
                account.suspend(next.get(user));
            }
        }
        if (!new HashSet<>(suspended).containsAll(next.keySet())) {
            LOG.warn(
                    "suspending the shared users that this node's files have revoked count={} names=\"{}\"",
                    next.size(),
                    Setting.names(next.keySet()));
        }
        suspended = List.copyOf(next.keySet());
    }

    /** The user to spare, or null. One that the files still have is preferred, because a removed one may have left. */
    private static @Nullable Setting lastAdministrator(Map<Setting, Suspension> planned, Users users) {
        Setting candidate = planned.entrySet().stream()
                .filter(each -> administers(users.find(each.getKey().name()), null))
                .min(Comparator.comparing(each -> !each.getValue().isEnabled()))
                .map(Map.Entry::getKey)
                .orElse(null);
        boolean isLast = candidate != null
                && users.all().stream()
                        .noneMatch(account -> administers(account, planned.get(Setting.user(account.name()))));
        return isLast ? candidate : null;
    }

    private static boolean administers(@Nullable Account account, @Nullable Suspension suspension) {
        User user = account == null ? null : account.user();
        return user != null
                && user.isOn()
                && (suspension == null ? user.isOpen() || !user.hashes().isEmpty() : suspension.leavesPassword(user))
                && user.isAdministrator();
    }

    /** Adds the fields from which health derives its warning. */
    void addTo(InfoSection.Fields fields) {
        List<Setting> users = suspended;
        if (!users.isEmpty()) {
            fields.add("group_users_suspended", Setting.names(users));
        }
        Setting administrator = spared;
        if (administrator != null) {
            fields.add("group_user_spared", Setting.names(List.of(administrator)));
        }
    }
}
