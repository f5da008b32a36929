package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.DEFAULT_USER;
import static io.cairn.server.cluster.settings.SettingsDocument.EMPTY;
import static io.cairn.server.cluster.settings.SettingsDocument.SHARING;

import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsEntries.Entry;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the shared settings. A value in its document is in effect, whatever the node's files say. The
 * exceptions are the replication user, the settings that {@code group-rescue} names for one run, and the {@link Suspensions}.
 *
 * <p>The node <i>shares</i> if it has a document that is not {@linkplain SettingsDocument#isTurnedOff turned off}. A member
 * of an earlier release has no such record, so it shares only if {@code group-share-settings} is explicitly on.
 *
 * <p>Life cycle: {@link #open} applies the directives before the engine reads them, and {@link #applyTo} the users. Then a
 * {@link SettingsReplication} owns it, or outside a group a {@link DetachedSettings}. They change it through a
 * {@link SettingsEditor}.
 *
 * <p>Any thread may call the accessors, which never block.
 *
 * <p><i>Guarded by the monitor of its owner.</i>
 */
public final class SharedSettings {
    private static final Logger LOG = LoggerFactory.getLogger(SharedSettings.class);

    final Configuration configuration;
    final LiveSettings live;
    final Suspensions suspensions;

    /** The settings that this node takes from its files until it changes them as the primary. */
    final Set<Setting> rescued = new ConcurrentSkipListSet<>();

    private final SettingsStore store;
    private final UserFiles userFiles;
    private final SettingsArchive archive;
    private volatile ConfiguredSettings files; // as they were last read
    private volatile SettingsDocument document;
    private volatile boolean isSharing;
    private volatile @Nullable SettingsVersion forMembers;
    private volatile SettingsDocument published = EMPTY; // as of the last store
    private volatile boolean isSealed; // whether restored passwords are missing
    private volatile @Nullable Counted counted;
    private boolean isDirty = true;
    private boolean isCompact; // a change can still arrive during a shutdown

    private SharedSettings(Configuration configuration, SettingsStore store, FileLogins logins) {
        this.configuration = configuration;
        this.store = store;
        live = new LiveSettings(configuration);
        suspensions = new Suspensions(logins, live, this::document, this::isShared, this::currentFiles);
        userFiles = new UserFiles(configuration);
        archive = new SettingsArchive();
        files = ConfiguredSettings.of(configuration);
        SettingsFile file = store.stored();
        document = file == null ? EMPTY : file.document();
        isSharing = configuration.isYes(GroupDirectives.ENABLED)
                && !document.isTurnedOff()
                && ((file != null && !file.isLegacy()) || isTurnedOnExplicitly(configuration));
        if (!isSharing) {
            document = document.isTurnedOff()
                    ? document.detached().turnedOff(document.entry(SHARING).revision())
                    : document.detached();
        }
        takeRescued();
        publish();
        apply(known(Setting.Kind.DIRECTIVE));
    }

    /** Reads the stored settings and applies their directives. It writes nothing. Returns null if the node needs none. */
    public static @Nullable SharedSettings open(Configuration configuration) throws IOException {
        Path directory = Path.of(configuration.text(Directives.DIR)).toAbsolutePath();
        Path path = directory.resolve(SettingsFile.NAME);
        boolean isUsed = Files.exists(path);
        // Release 1.3 left its file behind, so it may have missed any number of changes.
        if (isUsed && !isTurnedOnExplicitly(configuration) && SettingsStore.hasFormat1(path)) {
            LOG.warn("ignoring the shared settings and users, because group-share-settings is off file={}", path);
            isUsed = false;
        }
        return isUsed || configuration.isYes(GroupDirectives.ENABLED)
                ? new SharedSettings(configuration, new SettingsStore(path, isUsed), new FileLogins(directory))
                : null;
    }

    private static boolean isTurnedOnExplicitly(Configuration configuration) {
        return configuration.isYes(GroupDirectives.ENABLED)
                && configuration.isYes(GroupDirectives.SHARE_SETTINGS)
                && configuration.origin(GroupDirectives.SHARE_SETTINGS) != null;
    }

    /** The directive is cleared, so that CONFIG REWRITE does not extend it to later runs. */
    private void takeRescued() {
        for (String name : configuration.text(GroupDirectives.RESCUE).split(" ", -1)) {
            Directive directive = configuration.find(name);
            if (directive != null && directive.shared()) {
                rescued.add(Setting.directive(directive.name()));
            } else if (!name.isEmpty()) {
                rescued.add(Directives.REQUIREPASS.equals(directive) ? DEFAULT_USER : Setting.user(name));
            }
        }
        configuration.note(GroupDirectives.RESCUE, "");
    }

    /** Applies the shared users to the configured ones. Call it before clients can log in. */
    public void applyTo(Users users) {
        live.users(users);
        files = files.with(users.initial());
        unseal();
        suspensions.compare(files, PasswordSource.isArgument(configuration, Users.DEFAULT));
        if (hasOwnPassword()) {
            document =
                    document.with(Map.of(DEFAULT_USER, new Entry(document.nextRevision(), files.value(DEFAULT_USER))));
            suspensions.logins.settle(DEFAULT_USER);
            LOG.info("this server's own password replaces the shared passwords of the default user");
        }
        apply(known(Setting.Kind.USER));
        suspensions.enforce();
        publish();
    }

    /** Gives the users of a restored archive their passwords, if this node has the password that has sealed them. */
    private void unseal() {
        SealedPasswords sealed = store.sealed();
        SettingsDocument opened = sealed == null ? null : sealed.restoreTo(document, SettingsArchive.secrets(live));
        if (opened != null) {
            document = opened;
            store.forgetSealed();
        } else if (sealed != null) {
            isSealed = true;
            LOG.warn("the restored users have no passwords, because this server lacks the replication password of their"
                    + " group; restart it with that password as masterauth");
        }
    }

    /**
     * Whether the configured password of {@code default} is meant for this server, and is not an outdated one of its group.
     * That holds if the configuration cannot open the group's archive, and for a new argument outside a group.
     */
    private boolean hasOwnPassword() {
        String configured = files.value(DEFAULT_USER);
        String shared = document.value(DEFAULT_USER);
        if (shared == null
                || shared.equals(configured)
                || UserRules.passwords(configured).isEmpty()) {
            return false;
        }
        boolean isLost = isSealed && UserRules.passwords(shared).isEmpty() && UserRules.isEnabled(shared);
        boolean isNew = (!suspensions.logins.isStored() && !hasRunInGroup())
                || suspensions.logins.revoked().containsKey(DEFAULT_USER);
        return isLost
                || (isNew
                        && !configuration.isYes(GroupDirectives.ENABLED)
                        && PasswordSource.isArgument(configuration, Directives.REQUIREPASS));
    }

    /**
     * Tells a former member of release 2.0 from a restored copy, neither of which has a record of its logins. The lock file
     * remains when an operator deletes {@code group.conf}, and no backup has it.
     */
    private boolean hasRunInGroup() {
        return Files.exists(Path.of(configuration.text(Directives.DIR), "group.conf.lock"));
    }

    /**
     * Gives settings their shared values. The replication user is only created, if it has been shared before. A seeded
     * directive that this node does not share, such as one of a later release, is skipped.
     */
    void apply(Collection<Setting> settings) {
        live.apply(
                settings.stream()
                        .filter(each -> document.covers(each) && !each.equals(SHARING) && !rescued.contains(each))
                        .filter(each -> isShareable(each)
                                || (each.isUser()
                                        ? live.value(each) == null
                                        : document.entry(each).revision() > 0))
                        .toList(),
                document::value);
    }

    // ---- accessors

    /** Whether this node exchanges its settings with a group. */
    public boolean isSharing() {
        return isSharing;
    }

    /** The settings that are in effect, which may not be stored yet. */
    SettingsDocument document() {
        return document;
    }

    /** What the other members receive as of the last {@link #store}, or null if they keep what they have. */
    @Nullable
    SettingsVersion forMembers() {
        return forMembers;
    }

    /**
     * The contents of the file that a restore creates, or null. It omits the replication user, whose hash opens the bus.
     * That user is determined here, because a change of {@code masteruser} leaves the document as it is.
     *
     * @param isEncrypted whether the archive is. Otherwise the text has {@link SealedPasswords}
     */
    public @Nullable String archiveText(boolean isEncrypted) {
        Setting user = live.replicationUser();
        return archive.text(
                published,
                isShareable(user) ? Set.of() : Set.of(user),
                isEncrypted ? null : SettingsArchive.secrets(live));
    }

    /**
     * Without sharing, {@code masteruser} may be gone from the configuration, which must not revert {@code default}. Any other
     * replication user comes from the files if they define it.
     */
    boolean isShareable(Setting setting) {
        return live.isShareable(setting)
                || (!isSharing
                        && isListedUser(setting)
                        && (setting.equals(DEFAULT_USER) || files.value(setting) == null));
    }

    /** Whether a change of the setting on the primary goes into the document. */
    boolean isRecorded(Setting setting) {
        return isListedUser(setting) || (live.isShareable(setting) && (isSharing || document.covers(setting)));
    }

    private boolean isListedUser(Setting setting) {
        return setting.isUser() && document.value(setting) != null;
    }

    /** Whether the document decides on a setting on this node. */
    boolean isShared(Setting setting) {
        return document.covers(setting) && isShareable(setting) && !rescued.contains(setting);
    }

    /** Whether the group decides who may log in under this name. */
    public boolean sharesUser(String name) {
        return isSharing && isShared(Setting.user(name));
    }

    /** Like {@link #sharesUser}, for a node whose group shares. Until it has received a document, any user may be in it. */
    public boolean mayShareUser(String name) {
        Setting user = Setting.user(name);
        return isSharing ? isShared(user) : live.isShareable(user) && !rescued.contains(user);
    }

    /** The settings that commands have changed. A deleted user is among them while this node's files define it. */
    List<Setting> changed() {
        return changedIn(document, files).sorted().toList();
    }

    private Stream<Setting> changedIn(SettingsDocument now, ConfiguredSettings configured) {
        return Stream.concat(
                now.entries().settings().filter(setting -> now.entry(setting).revision() > 0),
                configured.values().keySet().stream()
                        .filter(setting ->
                                now.entry(setting).revision() == 0 && now.value(setting) == null && isShared(setting)));
    }

    /** The size of {@link #changed}. INFO asks for it, so it is counted only once for each revision. */
    @SuppressWarnings("ReferenceEquality") // a comparison would cost as much as the count
    long changedCount() {
        SettingsDocument now = document;
        ConfiguredSettings configured = files;
        Counted last = counted;
        if (last == null || last.document() != now || last.files() != configured) {
            last = new Counted(now, configured, changedIn(now, configured).count());
            counted = last;
        }
        return last.count();
    }

    private record Counted(SettingsDocument document, ConfiguredSettings files, long count) {}

    /** Adds to INFO where the users and directives come from, and which of them differ from that source. */
    void addTo(InfoSection.Fields fields) {
        fields.add("group_settings_source", isSharing ? "group" : document.hasValues() ? "former_group" : "files");
        if (!live.rejected.isEmpty()) {
            fields.add("group_settings_rejected", Setting.names(live.rejected));
        }
        if (!rescued.isEmpty()) {
            fields.add("group_settings_rescued", Setting.names(rescued));
        }
        if (isSealed) {
            fields.add("group_passwords_sealed", 1);
        }
        suspensions.addTo(fields);
    }

    // ---- the files

    /** The settings that the document, the files or the server have. */
    Set<Setting> known() {
        Set<Setting> all = new TreeSet<>(document.entries().settings().toList());
        all.addAll(files.values().keySet());
        all.addAll(live.userNames());
        return all;
    }

    List<Setting> known(Setting.Kind kind) {
        return known().stream().filter(setting -> setting.kind() == kind).toList();
    }

    /** See {@link ConfiguredSettings#read}. */
    ConfiguredSettings readFiles() {
        files = ConfiguredSettings.read(configuration, live.users());
        return files;
    }

    /** The files, which are read again only if those with users have changed. While they are invalid, the last valid ones. */
    ConfiguredSettings currentFiles() {
        try {
            return userFiles.haveChanged() ? readFiles() : files;
        } catch (CommandException e) {
            LOG.warn("cannot compare the shared users with this node's files reason=\"{}\"", e.getMessage());
            return files;
        }
    }

    /**
     * Compares the shared settings with the files as they were last read. A member's files need not have the users that
     * commands have created.
     */
    public List<FileDifference> differences() {
        List<FileDifference> found = new ArrayList<>();
        for (Setting setting : known()) {
            String configured = files.value(setting);
            String shared = setting.equals(SHARING) && isSharing ? "yes" : document.value(setting);
            boolean isCompared = setting.equals(SHARING)
                    ? configured != null && shared != null
                    : document.covers(setting) && isShareable(setting);
            boolean isCreated = isSharing
                    && configured == null
                    && document.entry(setting).revision() > 0
                    && !suspensions.logins.isConfigured(setting);
            if (isCompared && !isCreated && !Objects.equals(configured, shared)) {
                FileDifference.Kind kind = configured == null
                        ? FileDifference.Kind.ONLY_IN_GROUP
                        : shared == null ? FileDifference.Kind.ONLY_IN_FILES : FileDifference.Kind.DIFFERENT;
                found.add(new FileDifference(setting, kind, saveCommand(setting)));
            }
        }
        return found;
    }

    private String saveCommand(Setting setting) {
        if (setting.isUser() && live.users().haveFile()) {
            return "ACL SAVE";
        }
        return configuration.file() == null ? "" : "CONFIG REWRITE";
    }

    /** Logs the {@link #differences}, if there are any. */
    void logDifferences() {
        List<Setting> settings =
                differences().stream().map(FileDifference::setting).toList();
        if (!settings.isEmpty()) {
            LOG.warn(
                    "the settings of the group override this node's files; cairn status shows how to save or replace them"
                            + " count={} names=\"{}\"",
                    settings.size(),
                    Setting.names(settings));
        }
    }

    // ---- changes

    /** Replaces the document with one whose values are in effect already. */
    void advance(SettingsDocument next) {
        document = next;
        isDirty = true;
    }

    /** The settings whose values {@link #adopt} may change. Only an unusual document requires a look at all of them. */
    Set<Setting> changedBy(SettingsDocument next, Set<Setting> kept) {
        SettingsDocument before = document;
        Set<Setting> changed = next.entries().differences(before.entries());
        if (!isSharing
                || before.isComplete() != next.isComplete()
                || !before.localUsers().equals(next.localUsers())) {
            changed.addAll(known());
        }
        changed.removeIf(setting -> kept.contains(setting)
                || (isSharing
                        && before.covers(setting) == next.covers(setting)
                        && before.entry(setting).equals(next.entry(setting))));
        return changed;
    }

    /**
     * Takes the document of the primary, and applies the settings that {@link #changedBy} has returned. One that is no
     * longer shared returns to its value in the files.
     */
    void adopt(SettingsDocument next, Set<Setting> affected) {
        SettingsDocument before = document;
        Set<Setting> changed = new TreeSet<>(affected);
        advance(next);
        share(true);
        apply(changed);
        changed.removeIf(setting -> next.covers(setting) || !before.covers(setting));
        changed.forEach(live.rejected::remove);
        changed.removeIf(setting -> !isShareable(setting));
        live.apply(changed, files::value);
    }

    /** Records whether the node's group shares its settings, which CONFIG GET then shows. */
    void share(boolean isOn) {
        isSharing = isOn;
        isDirty = true;
        configuration.note(GroupDirectives.SHARE_SETTINGS, isOn ? "yes" : "no");
    }

    /** Ends the sharing in a group; see {@link SettingsDocument#turnedOff}. The values stay in effect. */
    void turnOff(long command) {
        advance(document.detached().turnedOff(command));
        share(false);
    }

    /** Ends the sharing of a node that belongs to no group. The values stay in effect. */
    void detach() {
        advance(document.detached());
        isSharing = false;
        publish();
    }

    /** Leaves all users and directives to the files from now on. */
    void forgetValues() {
        advance(document.isTurnedOff() ? EMPTY.turnedOff(document.entry(SHARING).revision()) : EMPTY);
        live.rejected.clear();
        suspensions.enforce();
    }

    // ---- the stored file

    /** Writes and syncs the file if it is outdated. */
    void store() throws IOException {
        if (isDirty) {
            store.write(document, isSharing && !isCompact);
            publish();
            isDirty = false;
        }
        suspensions.logins.store(document.hasValues());
    }

    /** Replaces a journal with a file that the previous release reads. Call it at a shutdown. */
    void compact() throws IOException {
        isCompact = true;
        isDirty = true;
        store();
    }

    /** Whether the file has the document, although possibly in the form of an earlier release. */
    boolean isStored() {
        SettingsFile file = store.stored();
        return document.equals(file == null ? EMPTY : file.document());
    }

    /**
     * Only a command ends the sharing of other members. A member that has lost its file takes its group for one that does
     * not share, and must not convince the others.
     */
    private void publish() {
        long turnedOff = document.entry(SHARING).revision();
        SettingsDocument sent = isSharing ? document : turnedOff > 0 ? EMPTY.turnedOff(turnedOff) : EMPTY;
        forMembers = sent.equals(EMPTY) ? null : new SettingsVersion(sent);
        published = document;
    }

    /** Rewrites the file if it is corrupt or missing, and returns whether it was intact. */
    boolean scrub() throws IOException {
        boolean hasLogins = suspensions.logins.verify();
        if (store.verify() && hasLogins) {
            return true;
        }
        isDirty = true;
        store();
        return false;
    }
}
