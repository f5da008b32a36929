package io.cairn.server.cluster.settings;

import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.cluster.settings.SettingsFile.Configured;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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
 * This node's copy of the shared settings, and the rules that decide between a shared value and the node's configuration.
 *
 * <ul>
 *   <li>A new shared value takes effect at once. A setting that is no longer shared returns to its configured value.
 *   <li>At startup the shared value wins, unless the configured one has been {@linkplain #edited edited} since, or was
 *       saved on this node in place of it.
 *   <li>No file brings back a deleted user at startup.
 * </ul>
 *
 * <p>Life cycle: {@link #open} applies the directives before the engine reads them, and {@link #applyTo} the users.
 *
 * <p>Any thread may call the accessors, which never block.
 *
 * <p><i>Guarded by the monitor of {@link SettingsReplication}.</i>
 */
public final class SharedSettings {
    private static final Logger LOG = LoggerFactory.getLogger(SharedSettings.class);

    final LiveSettings live;

    private final Path path;
    private final Map<Setting, String> configured = new HashMap<>(); // what the node's files and arguments have now
    private final Map<Setting, String> saved = new HashMap<>(); // the same, if nothing overrides the main file
    private final Map<Setting, Configured> remembered = new HashMap<>(); // for each entry of the document
    private final Set<Setting> edited = new ConcurrentSkipListSet<>();
    private volatile SettingsDocument document = SettingsDocument.EMPTY;
    private volatile @Nullable String storedText;
    private boolean isDirty;

    private SharedSettings(Configuration configuration, Path path) throws IOException {
        this.live = new LiveSettings(configuration);
        this.path = path;
        SettingsFile file = SettingsFile.read(path);
        if (file != null) {
            document = file.document();
            storedText = document.encode();
            remembered.putAll(file.configured());
        }
        restore(Setting.Kind.DIRECTIVE);
    }

    /** Reads the stored settings and applies their directives. It writes nothing. Returns null if the node shares none. */
    public static @Nullable SharedSettings open(Configuration configuration) throws IOException {
        Path path = Path.of(configuration.text(Directives.DIR)).toAbsolutePath().resolve(SettingsFile.NAME);
        if (configuration.isYes(GroupDirectives.ENABLED) && configuration.isYes(GroupDirectives.SHARE_SETTINGS)) {
            return new SharedSettings(configuration, path);
        }
        if (Files.exists(path)) {
            LOG.warn("ignoring the shared settings and users, because group-share-settings is off file={}", path);
        }
        return null;
    }

    /** Applies the shared users to the configured ones. Call it before clients can log in. */
    public void applyTo(Users users) {
        live.users(users);
        restore(Setting.Kind.USER);
    }

    private void restore(Setting.Kind kind) {
        Map<Setting, String> values = live.values(kind);
        configured.putAll(values);
        saved.putAll(values);
        List<Setting> shared = new ArrayList<>();
        for (Setting setting : settingsOf(kind)) {
            Configured before = Objects.requireNonNull(remembered.get(setting));
            String own = configured.get(setting);
            String value = valueOf(setting);
            if (Objects.equals(own, value)) {
                remember(setting, false);
            } else if (value == null) {
                LOG.warn("the group has deleted a user that this node's files define user={}", setting.name());
                shared.add(setting);
            } else if (!before.explains(own) && live.isShareable(setting)) {
                LOG.info("the configuration was edited and overrides a shared setting setting=\"{}\"", setting);
                edited.add(setting);
            } else if (!before.isOwn() || !Objects.equals(own, before.saved())) {
                shared.add(setting);
            }
        }
        live.apply(shared, this::valueOf);
    }

    private List<Setting> settingsOf(Setting.Kind kind) {
        return document.entries().keySet().stream()
                .filter(setting -> setting.kind() == kind)
                .toList();
    }

    /** The shared value, or the configured one if the setting is not shared. */
    private @Nullable String valueOf(Setting setting) {
        Entry entry = document.entries().get(setting);
        return entry == null ? configured.get(setting) : entry.value();
    }

    private void remember(Setting setting, boolean isOwn) {
        Configured now = new Configured(configured.get(setting), saved.get(setting), isOwn);
        isDirty |= !now.equals(remembered.put(setting, now));
    }

    // ---- accessors

    /** The settings that are in effect, which may not be stored yet. */
    SettingsDocument document() {
        return document;
    }

    /** The document as of the last {@link #store}, or null if there has never been one. */
    @Nullable
    String storedText() {
        return storedText;
    }

    /** The settings whose edited value this node uses, and has yet to share as the primary. */
    Set<Setting> edited() {
        return Set.copyOf(edited);
    }

    // ---- changes

    /** Makes the live values the shared ones. Returns false if the document would become too large. */
    boolean share(Collection<Setting> settings) {
        SettingsDocument next = document.with(settings, live::value);
        if (next.encode().length() > SharedDocument.MAX_LENGTH) {
            settings.forEach(edited::remove);
            return false;
        }
        adopt(next, Set.of());
        return true;
    }

    /** Replaces the document, and applies the entries that have changed, except for those in {@code kept}. */
    void adopt(SettingsDocument next, Set<Setting> kept) {
        Map<Setting, Entry> before = document.entries();
        Set<Setting> changed = new TreeSet<>(before.keySet());
        changed.addAll(next.entries().keySet());
        changed.removeIf(
                setting -> Objects.equals(before.get(setting), next.entries().get(setting)));
        document = next;
        isDirty |= !changed.isEmpty() || storedText == null;
        for (Setting setting : changed) {
            edited.remove(setting);
            remember(setting, false);
        }
        remembered.keySet().retainAll(next.entries().keySet());
        changed.removeAll(kept);
        live.apply(changed, this::valueOf);
    }

    /** Records that the node's files have the live values of a kind, because they were just saved or loaded. */
    void matchFiles(Setting.Kind kind) {
        Set<Setting> overridden = live.outsideMainFile();
        saved.keySet().removeIf(setting -> setting.kind() == kind);
        saved.putAll(live.values(kind));
        configured.keySet().removeIf(setting -> setting.kind() == kind && !overridden.contains(setting));
        saved.forEach(configured::putIfAbsent);
        for (Setting setting : settingsOf(kind)) {
            if (!edited.contains(setting)) {
                remember(setting, !Objects.equals(saved.get(setting), valueOf(setting)));
            }
        }
    }

    /** Loads the ACL file. Returns the users that this has changed, or that now differ from their shared value. */
    Set<Setting> loadUsers(Runnable load) {
        Map<Setting, String> before = live.values(Setting.Kind.USER);
        load.run();
        Map<Setting, String> after = live.values(Setting.Kind.USER);
        matchFiles(Setting.Kind.USER);
        Set<Setting> changed = new TreeSet<>(settingsOf(Setting.Kind.USER));
        changed.addAll(before.keySet());
        changed.addAll(after.keySet());
        changed.removeIf(user ->
                Objects.equals(after.get(user), before.get(user)) && Objects.equals(after.get(user), valueOf(user)));
        return changed;
    }

    /** Writes and syncs the file if it is outdated. */
    void store() throws IOException {
        if (isDirty) {
            new SettingsFile(document, remembered).write(path);
            storedText = document.encode();
            isDirty = false;
        }
    }

    /** Rewrites the file if it is corrupt or missing, and returns whether it was intact. */
    boolean scrub() throws IOException {
        if (storedText == null || SettingsFile.isIntact(path)) {
            return true;
        }
        isDirty = true;
        store();
        return false;
    }
}
