package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.DEFAULT_USER;
import static io.cairn.server.cluster.settings.SettingsDocument.SHARING;

import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.acl.AclException;
import io.cairn.server.acl.ConfiguredUsers;
import io.cairn.server.cluster.settings.SettingsEntries.Entry;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the commands that change, load and save settings. On a primary each one yields the next revision of the
 * {@link SharedSettings}, which the caller stores and replicates.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}</i>, except for {@link #affectedBy} and the checks.
 */
final class SettingsEditor {
    /** The role in which a node runs a command. */
    enum Role {
        /** It leads, or it does not share. */
        PRIMARY,
        /** It has yet to confirm that it leads, so the caller shares the change later. */
        CANDIDATE,
        REPLICA
    }

    private static final Logger LOG = LoggerFactory.getLogger(SettingsEditor.class);

    private static final String NEEDS_UPGRADE = "ERR Shared settings of more than " + SharedDocument.FORMER_MAX_LENGTH
            + " bytes need release 3.0 on all members. Upgrade them, and start or remove those that are down";

    private final SharedSettings settings;
    private final LiveSettings live;
    private final BooleanSupplier mayBeLarge;

    /** Creates the editor of a node without other members. */
    SettingsEditor(SharedSettings settings) {
        this(settings, () -> true);
    }

    /** @param mayBeLarge see {@link SharingMembers#acceptLargeSettings} */
    SettingsEditor(SharedSettings settings, BooleanSupplier mayBeLarge) {
        this.settings = settings;
        this.mayBeLarge = mayBeLarge;
        live = settings.live;
    }

    // ---- checks

    /** Refuses a change of a shared user on a replica. A command that changes nothing passes, for scripts that visit all nodes. */
    void checkUser(Setting user, Supplier<@Nullable String> rules, Role role) {
        if (role == Role.REPLICA
                && settings.sharesUser(user.name())
                && !Objects.equals(rules.get(), live.value(user))) {
            throw new CommandException("READONLY You can't change the shared user " + Setting.names(List.of(user))
                    + " on a replica. Send the command to the primary of the group.");
        }
    }

    /** Checks CONFIG SET requirepass. For the replication user it may only complete a rotation on this node. */
    void checkPassword(String password, Role role) {
        String now = live.value(DEFAULT_USER);
        String next = live.users().withRequirepass(password);
        checkUser(DEFAULT_USER, () -> next, role);
        if (!settings.isSharing() || !live.replicationUser().equals(DEFAULT_USER) || next.equals(now)) {
            return;
        }
        String masterauth = settings.configuration.text(Directives.MASTERAUTH);
        boolean isAccepted = !password.isEmpty() && UserRules.passwords(now).containsAll(UserRules.passwords(next));
        if (!isAccepted || !(masterauth.isEmpty() || masterauth.equals(password))) {
            throw new CommandException("ERR The nodes of this group log in to each other as default, so this password"
                    + " would stay on one node, and a failover would undo it. Run cairn group password, or follow"
                    + " \"A new password\" in docs/operate/group-procedures.md");
        }
    }

    // ---- commands

    /** The settings that go into the document if a command changes the named ones. It does not block. */
    List<Setting> affectedBy(List<Setting> named) {
        Setting password = Setting.directive(Directives.REQUIREPASS.name());
        return named.stream()
                .map(setting -> setting.equals(password) ? DEFAULT_USER : setting)
                .filter(settings::isRecorded)
                .toList();
    }

    /** Runs CONFIG SET, ACL SETUSER or ACL DELUSER. */
    void change(List<Setting> affected, Runnable work, Role role) {
        record(affected, work, role);
        affected.forEach(live.rejected::remove);
    }

    private void record(Collection<Setting> affected, Runnable work, Role role) {
        Map<Setting, @Nullable String> before = new HashMap<>();
        affected.forEach(setting -> before.put(setting, live.value(setting)));
        work.run();
        String refusal = role == Role.PRIMARY ? share(affected) : null;
        if (refusal != null) {
            live.apply(affected, before::get);
            settings.suspensions.enforce();
            throw new CommandException(refusal);
        }
        if (role != Role.REPLICA) {
            settings.suspensions.decide(affected);
        }
    }

    /** Makes the live values the shared ones. Returns the error if the document would become too large, otherwise null. */
    @Nullable
    String share(Collection<Setting> changed) {
        SettingsDocument document = settings.document();
        String refusal = changed.isEmpty() ? null : advance(document.with(entries(changed, document.nextRevision())));
        if (refusal == null) {
            changed.forEach(settings.rescued::remove);
        }
        return refusal;
    }

    private Map<Setting, Entry> entries(Collection<Setting> changed, long revision) {
        Map<Setting, Entry> entries = new HashMap<>();
        changed.forEach(setting -> entries.put(setting, new Entry(revision, live.value(setting))));
        return entries;
    }

    /** Runs ACL LOAD, which replaces all users, and returns the shared ones that it has changed. */
    List<Setting> loadUsers(Role role) {
        ConfiguredUsers file = live.users().configured(settings.configuration);
        Map<Setting, @Nullable String> loaded = new TreeMap<>();
        settings.known(Setting.Kind.USER).forEach(user -> loaded.put(user, null));
        file.rules().forEach((name, rules) -> loaded.put(Setting.user(name), rules));
        String shared = settings.document().value(DEFAULT_USER);
        // On one server, requirepass protects such a default. This node may have received only the hash of it.
        String rules = loaded.get(DEFAULT_USER);
        if (rules != null
                && !file.definesDefault()
                && settings.isShared(DEFAULT_USER)
                && UserRules.opens(rules, shared)) {
            loaded.put(DEFAULT_USER, UserRules.withPasswords(rules, UserRules.passwords(shared)));
        }
        loaded.forEach((user, value) -> checkUser(user, () -> value, role));
        List<Setting> changed = take(loaded, role);
        if (role == Role.PRIMARY && settings.isSharing()) {
            seed(Setting.Kind.USER);
        }
        return changed;
    }

    /** Gives the selected shared settings the values in this node's files, and returns how many have changed. */
    int reset(Predicate<Setting> selected) {
        ConfiguredSettings files = settings.readFiles();
        Map<Setting, @Nullable String> values = new TreeMap<>();
        settings.known().stream()
                .filter(setting -> selected.test(setting) && settings.isShareable(setting))
                .filter(settings::isRecorded)
                .forEach(setting -> values.put(setting, files.value(setting)));
        int count = take(values, Role.PRIMARY).size();
        LOG.info("shared settings were reset count={}", count);
        return count;
    }

    private List<Setting> take(Map<Setting, @Nullable String> values, Role role) {
        SettingsDocument document = settings.document();
        if (settings.isShareable(DEFAULT_USER)
                && UserRules.opens(values.get(DEFAULT_USER), document.value(DEFAULT_USER))) {
            throw new CommandException("ERR This node's files have no password for the default user, so nothing was"
                    + " changed. Add one to the files, or run ACL SETUSER default nopass to remove the password");
        }
        List<Setting> changed = values.keySet().stream()
                .filter(setting -> role != Role.REPLICA && settings.isRecorded(setting))
                .filter(setting -> settings.rescued.contains(setting)
                        || !Objects.equals(values.get(setting), live.value(setting))
                        || (document.covers(setting) && !Objects.equals(values.get(setting), document.value(setting))))
                .toList();
        record(changed, () -> live.apply(values.keySet(), values::get), role);
        return changed;
    }

    /** Runs ACL SAVE, which the other members repeat if this is their primary. */
    void saveUsers(Runnable work, Role role) {
        settings.suspensions.saving(work);
        if (role == Role.PRIMARY && !settings.document().equals(SettingsDocument.EMPTY)) {
            settings.advance(settings.document().saved());
        }
    }

    // ---- seeding

    /**
     * Starts to share all users and shareable directives as this node has them.
     *
     * @throws CommandException if they do not fit; the caller must then end the sharing
     */
    void turnOn() {
        SettingsDocument before = settings.document();
        settings.advance(before.detached());
        settings.share(true);
        for (Setting.Kind kind : Setting.Kind.values()) {
            String refusal = seed(kind);
            if (refusal != null) {
                settings.advance(before);
                throw new CommandException(refusal);
            }
        }
    }

    /**
     * The settings of a kind that the document should have but lacks. That includes a former replication user, and the
     * current value of one that is listed, so that no old password returns when {@code masteruser} changes.
     */
    List<Setting> unseeded(Setting.Kind kind) {
        SettingsDocument document = settings.document();
        Set<Setting> candidates = new TreeSet<>(document.localUsers());
        candidates.addAll(List.of(DEFAULT_USER, live.replicationUser()));
        candidates.addAll(LiveSettings.DIRECTIVES);
        if (kind == Setting.Kind.USER && !document.isComplete()) {
            candidates.addAll(live.userNames());
        }
        return candidates.stream()
                .filter(setting -> setting.kind() == kind && !settings.rescued.contains(setting))
                .filter(setting -> live.isShareable(setting)
                        ? !document.covers(setting)
                        : setting.isUser()
                                && document.value(setting) != null
                                && !Objects.equals(document.value(setting), live.value(setting)))
                .toList();
    }

    /** Whether {@link #seed} has anything to do. */
    boolean needsSeed(Setting.Kind kind) {
        return (kind == Setting.Kind.USER && !settings.document().isComplete())
                || !unseeded(kind).isEmpty();
    }

    /** Adds the {@link #unseeded} settings with their live values. Returns the error if they do not fit, otherwise null. */
    @Nullable
    String seed(Setting.Kind kind) {
        if (!needsSeed(kind)) {
            return null;
        }
        SettingsDocument next = settings.document().with(entries(unseeded(kind), 0));
        String refusal = advance(kind == Setting.Kind.USER ? next.completed(live.replicationUser()) : next);
        if (refusal != null) {
            LOG.warn("cannot share all settings reason=\"{}\"", refusal);
        }
        return refusal;
    }

    /** Records a replication user that only the files define, which the other members would otherwise delete. */
    void keepReplicationUser() {
        SettingsDocument document = settings.document();
        Setting user = live.replicationUser();
        if (document.isComplete() && document.covers(user) && document.value(user) == null) {
            settings.advance(document.with(Map.of()).completed(user));
        }
    }

    // ---- the primary's document

    /**
     * Takes the document of the primary, and repeats an ACL SAVE that this node has not seen. {@code kept} is not applied.
     *
     * @return the names of the users that have lost a way to log in
     */
    List<String> receive(SettingsDocument next, Set<Setting> kept) {
        SettingsDocument before = settings.document();
        if (next.isTurnedOff()) {
            settings.turnOff(next.entry(SHARING).revision());
            return List.of();
        }
        if (next.equals(before) && settings.isSharing()) {
            settings.suspensions.received(List.of());
            return List.of();
        }
        Set<Setting> changed = settings.changedBy(next, kept);
        Map<Setting, @Nullable String> users = new HashMap<>();
        changed.stream().filter(Setting::isUser).forEach(user -> users.put(user, live.value(user)));
        settings.adopt(next, changed);
        settings.suspensions.received(next.entries().differences(before.entries()));
        if (next.aclSave() != 0
                && next.aclSave() != before.aclSave()
                && live.users().haveFile()) {
            try {
                settings.suspensions.saving(live.users()::save);
            } catch (AclException e) {
                LOG.warn(
                        "cannot repeat the primary's ACL SAVE; the shared users stay in effect reason=\"{}\"",
                        e.reason());
            }
        }
        return users.keySet().stream()
                .filter(user -> UserRules.revokes(users.get(user), live.value(user)))
                .map(Setting::name)
                .toList();
    }

    /** Takes the next revision, or returns why it is too large. A document beyond a limit can still shrink. */
    private @Nullable String advance(SettingsDocument next) {
        SettingsDocument now = settings.document();
        long before = SettingsText.length(now);
        long length = SettingsText.length(next);
        boolean mayTakeReserve = length <= before
                || next.entries().differences(now.entries()).stream()
                        .noneMatch(setting -> needsSpace(setting, next.entry(setting)));
        long counted = mayTakeReserve ? length - SettingsLimits.RESERVED_BYTES : length;
        int users = next.entries().users();
        String limit = SettingsLimits.exceededBy(users > now.entries().users() ? users : 0, counted);
        if (limit != null) {
            return SettingsLimits.EXCEEDED + limit + ". Delete users to free space";
        }
        if (before <= SharedDocument.FORMER_MAX_LENGTH
                && counted > SharedDocument.FORMER_MAX_LENGTH - SettingsLimits.RESERVED_BYTES
                && !mayBeLarge.getAsBoolean()) {
            return NEEDS_UPGRADE;
        }
        settings.advance(next);
        return null;
    }

    /** Whether an entry creates a user, or changes one without disabling it. */
    private boolean needsSpace(Setting setting, Entry entry) {
        String before = settings.document().value(setting);
        return setting.isUser()
                && entry.value() != null
                && !Objects.equals(before, entry.value())
                && (before == null || UserRules.isEnabled(entry.value()));
    }
}
