package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.cluster.settings.SettingsDocument.Revisions;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the shared settings. The shared value of a setting is in effect, unless the node's files have an
 * edit that is newer and undoes no shared change; see {@link FileBaselines}.
 *
 * <p>Life cycle: {@link #open} applies the directives before the engine reads them, and {@link #applyTo} the users. Then a
 * {@link SettingsReplication} owns it, or a {@link DetachedSettings} if sharing is off. They change it through a
 * {@link SettingsEditor}.
 *
 * <p>Any thread may call the accessors, which never block.
 *
 * <p><i>Guarded by the monitor of its owner.</i>
 */
public final class SharedSettings {
    private static final Logger LOG = LoggerFactory.getLogger(SharedSettings.class);

    final LiveSettings live;
    final ConfiguredSettings files;
    final FileBaselines baselines;

    /** The settings whose edited value this node uses, and has yet to share as the primary. */
    final Set<Setting> edited = new ConcurrentSkipListSet<>();

    /** The users whose unsaved changes were all made since this node last became the primary. */
    private final Set<Setting> changedHere = new TreeSet<>();

    private final SettingsStore store;
    private final boolean isDetached;
    private volatile @Nullable SettingsDocument document;
    private boolean isDirty;

    private SharedSettings(Configuration configuration, Path path, boolean isDetached) throws IOException {
        this.isDetached = isDetached;
        live = new LiveSettings(configuration);
        files = new ConfiguredSettings(configuration);
        store = new SettingsStore(path);
        SettingsFile file = store.stored();
        document = file == null ? null : file.document();
        baselines = new FileBaselines(
                files, file == null ? Map.of() : Objects.requireNonNullElse(file.baselines(), Map.of()));
        isDirty = file != null;
        start(Setting.Kind.DIRECTIVE);
    }

    /** Reads the stored settings and applies their directives. It writes nothing. Returns null if the node uses none. */
    public static @Nullable SharedSettings open(Configuration configuration) throws IOException {
        Path path = Path.of(configuration.text(Directives.DIR)).toAbsolutePath().resolve(SettingsFile.NAME);
        if (configuration.isYes(GroupDirectives.ENABLED) && configuration.isYes(GroupDirectives.SHARE_SETTINGS)) {
            return new SharedSettings(configuration, path, false);
        }
        if (!Files.exists(path)) {
            return null;
        }
        if (SettingsStore.hasFormat1(path)) { // release 1.3 left it behind, so it may have missed any number of changes
            LOG.warn("ignoring the shared settings and users, because group-share-settings is off file={}", path);
            return null;
        }
        return new SharedSettings(configuration, path, true);
    }

    /** Applies the shared users to the configured ones. Call it before clients can log in. */
    public void applyTo(Users users) {
        live.users(users);
        files.users(users.initial());
        checkRepairedFile();
        start(Setting.Kind.USER);
    }

    private void start(Setting.Kind kind) {
        SettingsFile file = store.stored();
        List<Setting> applied = new ArrayList<>();
        for (Setting setting :
                known().stream().filter(each -> each.kind() == kind).toList()) {
            if (file == null || !document().covers(setting)) {
                baselines.accept(setting);
                continue;
            }
            FileState state = isShareable(setting) ? stateAtStartup(setting, file) : FileState.STALE;
            if (isShareable(setting)) {
                baselines.mark(setting, state);
            }
            if (state == FileState.EDITED) {
                LOG.info("the configuration was edited and overrides a shared setting setting=\"{}\"", setting);
                edited.add(setting);
            }
            if (state != FileState.LOCAL) {
                applied.add(setting);
            }
        }
        apply(applied);
    }

    private FileState stateAtStartup(Setting setting, SettingsFile file) {
        if (file.baselines() == null) {
            baselines.accept(setting);
            return firstState(setting);
        }
        FileState state = state(setting);
        boolean mayBeOlder = file.isFormat1() && setting.isUser() && UserRules.isEnabled(files.value(setting));
        return state == FileState.EDITED && mayBeOlder ? FileState.CONFLICT : state;
    }

    /** The state of files that have never been compared with the shared value. */
    private FileState firstState(Setting setting) {
        Entry entry = document().entry(setting);
        return baselines.matches(setting, entry.value()) || baselines.matches(setting, entry.saved())
                ? FileState.STALE
                : FileState.UNKNOWN;
    }

    /** A user that has become the replication user since it was shared is still created, but never changed. */
    private void apply(Collection<Setting> settings) {
        live.apply(
                settings.stream()
                        .filter(each -> !each.isUser() || isShareable(each) || live.value(each) == null)
                        .toList(),
                this::valueToApply);
    }

    private @Nullable String valueToApply(Setting setting) {
        if (!document().covers(setting)) {
            return files.value(setting);
        }
        String shared = document().entry(setting).value();
        return edited.contains(setting) ? baselines.fileValue(setting, shared) : shared;
    }

    // ---- accessors

    /** Whether sharing is off, so that these settings are left from a group or were restored from its backup. */
    public boolean isDetached() {
        return isDetached;
    }

    /** The settings that are in effect, which may not be stored yet. */
    SettingsDocument document() {
        return Objects.requireNonNullElse(document, SettingsDocument.EMPTY);
    }

    /** The document as of the last {@link #store}, or null if there has never been one. */
    @Nullable
    String storedText() {
        return store.memberText();
    }

    /** The same for a backup, as the contents of the file that a restore creates. */
    public @Nullable String archiveText() {
        return store.memberText();
    }

    /**
     * Without sharing, {@code masteruser} may be gone from the configuration, which must not revert {@code default}. Any other
     * replication user comes from the files if they define it, because its entry has not followed their edits.
     */
    boolean isShareable(Setting setting) {
        boolean needsEntry = setting.equals(SettingsDocument.DEFAULT_USER) || files.value(setting) == null;
        return live.isShareable(setting) || (isDetached && needsEntry && isListedUser(setting));
    }

    /** Whether a change of the setting on the primary goes into the document. */
    boolean isRecorded(Setting setting) {
        return live.isShareable(setting) || isListedUser(setting);
    }

    private boolean isListedUser(Setting setting) {
        return setting.isUser() && !document().entry(setting).isEmpty();
    }

    /** Whether the document decides on a setting on this node. */
    boolean isShared(Setting setting) {
        return document().covers(setting) && isShareable(setting);
    }

    // ---- the files

    /** The settings that the document, the files or the server have, or that the files have had. */
    Set<Setting> known() {
        Set<Setting> all = new TreeSet<>(document().entries().keySet());
        all.addAll(files.values().keySet());
        all.addAll(baselines.settings());
        all.addAll(live.userNames());
        return all;
    }

    /** How the files, as they were last read, relate to a shared setting. */
    FileState state(Setting setting) {
        return baselines.state(setting, document().entry(setting));
    }

    /** Reads the files again, and forgets the conflicts and the unshared edits of users that were reverted there. */
    void readFiles() {
        files.read(live.users());
        checkRepairedFile();
        for (Setting setting : List.copyOf(edited)) {
            if (setting.isUser() && !baselines.isNewEdit(setting)) {
                edited.remove(setting);
                apply(List.of(setting));
            }
        }
        for (Setting setting : baselines.conflicts()) {
            baselines.mark(setting, isShared(setting) ? state(setting) : FileState.STALE);
            isDirty = true;
        }
    }

    /** Makes a conflict of each edited login in a file that was invalid while users changed, because it may be older. */
    void checkRepairedFile() {
        if (!files.hasReadUsers() || !baselines.clearUnread()) {
            return;
        }
        for (Setting setting : known()) {
            boolean isLogin = setting.isUser() && UserRules.isEnabled(files.value(setting));
            if (isLogin && isShared(setting) && !edited.contains(setting) && state(setting) == FileState.EDITED) {
                baselines.mark(setting, FileState.CONFLICT);
            }
        }
        isDirty = true;
    }

    /** Updates the baselines after the server has saved or loaded its files, which had the given values before. */
    void matchFiles(Map<Setting, String> before) {
        for (Setting setting : known()) {
            String value = live.value(setting);
            boolean isInEffect = baselines.matches(setting, value);
            boolean isWritten = !Objects.equals(before.get(setting), files.value(setting));
            if ((isInEffect || isWritten) && !edited.contains(setting)) {
                baselines.accept(setting);
                boolean overrides = isShared(setting)
                        && !Objects.equals(value, document().entry(setting).value());
                if (isInEffect && overrides && !live.rejected.contains(setting)) {
                    baselines.mark(setting, FileState.LOCAL);
                }
            }
        }
        isDirty = true;
    }

    // ---- changes

    /** Takes the document of the primary, without applying {@code kept}. Returns whether that node has saved its users since. */
    boolean receive(SettingsDocument next, Set<Setting> kept) {
        changedHere.clear();
        SettingsDocument before = document;
        if (next.equals(before)) {
            return false;
        }
        readFiles();
        adopt(next, kept, before == null);
        long aclSave = next.revisions().aclSave();
        return before != null && aclSave != 0 && aclSave != before.revisions().aclSave();
    }

    /** Replaces the document with this node's next revision. The files must just have been read. */
    void advance(SettingsDocument next) {
        changedHere.removeIf(user -> next.entry(user).isSaved());
        next.entries().forEach((user, entry) -> {
            if (!entry.isSaved() && document().entry(user).isSaved()) {
                changedHere.add(user);
            }
        });
        adopt(next, Set.of(), false);
    }

    /** Whether the saved line of a user may be a revoked login, which was removed by hand from a former primary's file. */
    boolean maySavedLineBeRevoked(Setting user) {
        Entry entry = document().entry(user);
        return !entry.isSaved() && UserRules.isEnabled(entry.saved()) && !changedHere.contains(user);
    }

    private void adopt(SettingsDocument next, Set<Setting> kept, boolean isFirst) {
        SettingsDocument before = document();
        Set<Setting> changed = known();
        changed.addAll(next.entries().keySet());
        changed.removeIf(setting -> !hasChanged(setting, before, next));
        document = next;
        isDirty = true;
        changed.forEach(setting -> rebase(setting, before, isFirst));
        if (!files.hasReadUsers() && changed.stream().anyMatch(Setting::isUser)) {
            baselines.markUnread();
        }
        changed.removeAll(kept);
        apply(changed);
    }

    private boolean hasChanged(Setting setting, SettingsDocument before, SettingsDocument next) {
        Entry old = before.entry(setting);
        Entry now = next.entry(setting);
        if (before.covers(setting) != next.covers(setting) || !Objects.equals(old.value(), now.value())) {
            return true;
        }
        if (next.entries().containsKey(setting)) {
            return old.revision() != now.revision();
        }
        // A user that is only in this node's files may have been created and deleted in revisions that it has missed.
        Revisions revisions = next.revisions();
        return next.covers(setting)
                && revisions.latest() != before.nextRevision()
                && revisions.files() != before.revisions().files()
                && baselines.isNewEdit(setting);
    }

    /** Updates the baseline of a setting that has changed. */
    private void rebase(Setting setting, SettingsDocument before, boolean isFirst) {
        Entry now = document().entry(setting);
        boolean wasEdited = edited.remove(setting);
        boolean isImported = !before.covers(setting) && now.revision() == 0;
        if (!isShared(setting)) {
            baselines.accept(setting);
        } else if (wasEdited && Objects.equals(now.value(), live.value(setting))) {
            baselines.shared(setting, now.value());
        } else if ((isFirst || isImported) && !baselines.isNewEdit(setting)) {
            baselines.mark(setting, firstState(setting));
        } else if (!isImported) {
            List<@Nullable String> applied = new ArrayList<>();
            applied.add(now.value());
            if (before.covers(setting)) {
                applied.add(before.entry(setting).value());
            }
            if (document().revisions().files() != before.revisions().files()) {
                applied.add(now.saved());
            }
            baselines.superseded(setting, applied);
        }
    }

    // ---- the stored file

    /** Writes and syncs the file if it is outdated. */
    void store() throws IOException {
        SettingsDocument current = document;
        if (isDirty && current != null) {
            store.write(new SettingsFile(current, baselines.toStore(current), false));
        }
        isDirty = false;
    }

    /** Deletes the document and its file. The values stay in effect. */
    void delete() throws IOException {
        store.delete();
        document = null;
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
