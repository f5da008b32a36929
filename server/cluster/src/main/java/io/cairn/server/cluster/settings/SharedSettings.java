package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.DEFAULT_USER;
import static io.cairn.server.cluster.settings.SettingsDocument.EMPTY;
import static io.cairn.server.cluster.settings.SettingsDocument.SHARING;

import io.cairn.server.acl.Users;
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
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the shared settings. A value in its document is in effect, whatever the node's files say. The only
 * exceptions are the replication user, and the settings that {@code group-rescue} names for one run.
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
    private static final int MAX_NAMED = 10;

    final Configuration configuration;
    final LiveSettings live;

    /** The settings that this node takes from its files until it changes them as the primary. */
    final Set<Setting> rescued = new ConcurrentSkipListSet<>();

    private final SettingsStore store;
    private volatile ConfiguredSettings files; // as they were last read
    private volatile SettingsDocument document;
    private volatile boolean isSharing;
    private volatile @Nullable String memberText;
    private volatile SettingsDocument published = EMPTY; // as of the last store
    private volatile @Nullable Archived archived;
    private boolean isDirty = true;

    private SharedSettings(Configuration configuration, SettingsStore store) {
        this.configuration = configuration;
        this.store = store;
        live = new LiveSettings(configuration);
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
        Path path = Path.of(configuration.text(Directives.DIR)).toAbsolutePath().resolve(SettingsFile.NAME);
        boolean isUsed = Files.exists(path);
        // Release 1.3 left its file behind, so it may have missed any number of changes.
        if (isUsed && !isTurnedOnExplicitly(configuration) && SettingsStore.hasFormat1(path)) {
            LOG.warn("ignoring the shared settings and users, because group-share-settings is off file={}", path);
            isUsed = false;
        }
        return isUsed || configuration.isYes(GroupDirectives.ENABLED)
                ? new SharedSettings(configuration, new SettingsStore(path, isUsed))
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
        apply(known(Setting.Kind.USER));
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
    String memberText() {
        return memberText;
    }

    /**
     * The contents of the file that a restore creates, or null. It omits the replication user, whose hash opens the bus.
     * That user is determined here, because a change of {@code masteruser} leaves the document as it is.
     */
    public @Nullable String archiveText() {
        SettingsDocument source = published;
        Setting user = live.replicationUser();
        Set<Setting> omitted = isShareable(user) ? Set.of() : Set.of(user);
        Archived last = archived;
        if (last == null || !last.source().equals(source) || !last.omitted().equals(omitted)) {
            last = new Archived(source, omitted, text(source.omitting(omitted).detached()));
            archived = last;
        }
        return last.text();
    }

    /** The last result of {@link #archiveText}, which is polled. */
    private record Archived(
            SettingsDocument source,
            Set<Setting> omitted,
            @Nullable String text) {}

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
        SettingsDocument now = document;
        Set<Setting> changed = new TreeSet<>(now.entries().keySet());
        changed.removeIf(setting -> now.entry(setting).revision() == 0);
        files.values().keySet().stream()
                .filter(setting -> isShared(setting) && now.value(setting) == null)
                .forEach(changed::add);
        return List.copyOf(changed);
    }

    /** Adds to INFO where the users and directives come from, and which of them differ from that source. */
    void addTo(InfoSection.Fields fields) {
        fields.add("group_settings_source", isSharing ? "group" : document.hasValues() ? "former_group" : "files");
        if (!live.rejected.isEmpty()) {
            fields.add("group_settings_rejected", names(live.rejected));
        }
        if (!rescued.isEmpty()) {
            fields.add("group_settings_rescued", names(rescued));
        }
    }

    /** The first few names, in a form that is safe in INFO, errors and the log. */
    static String names(Collection<Setting> settings) {
        return settings.stream()
                .limit(MAX_NAMED)
                .map(setting -> setting.name().replaceAll("[^\\w.@-]", "?"))
                .collect(Collectors.joining(" "));
    }

    // ---- the files

    /** The settings that the document, the files or the server have. */
    Set<Setting> known() {
        Set<Setting> all = new TreeSet<>(document.entries().keySet());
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

    /** Compares the shared settings with the files as they were last read. */
    public List<FileDifference> differences() {
        List<FileDifference> found = new ArrayList<>();
        for (Setting setting : known()) {
            String configured = files.value(setting);
            String shared = setting.equals(SHARING) && isSharing ? "yes" : document.value(setting);
            boolean isCompared = setting.equals(SHARING)
                    ? configured != null && shared != null
                    : document.covers(setting) && isShareable(setting);
            if (isCompared && !Objects.equals(configured, shared)) {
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
                    names(settings));
        }
    }

    // ---- changes

    /** Replaces the document with one whose values are in effect already. */
    void advance(SettingsDocument next) {
        document = next;
        isDirty = true;
    }

    /**
     * Takes the document of the primary, without applying {@code kept}. A setting that is no longer shared returns to its
     * value in the files.
     */
    void adopt(SettingsDocument next, Set<Setting> kept) {
        SettingsDocument before = document;
        Set<Setting> changed = known();
        changed.addAll(next.entries().keySet());
        changed.removeIf(setting -> kept.contains(setting)
                || (isSharing
                        && before.covers(setting) == next.covers(setting)
                        && before.entry(setting).equals(next.entry(setting))));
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
    }

    // ---- the stored file

    /** Writes and syncs the file if it is outdated. */
    void store() throws IOException {
        if (isDirty) {
            store.write(document);
            publish();
            isDirty = false;
        }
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
        memberText = text(isSharing ? document : turnedOff > 0 ? EMPTY.turnedOff(turnedOff) : EMPTY);
        published = document;
    }

    private static @Nullable String text(SettingsDocument source) {
        return source.equals(EMPTY) ? null : SettingsText.encode(source);
    }

    /** Rewrites the file if it is corrupt or missing, and returns whether it was intact. */
    boolean scrub() throws IOException {
        if (store.verify()) {
            return true;
        }
        isDirty = true;
        store();
        return false;
    }
}
