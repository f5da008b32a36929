package io.cairn.server.cluster.settings;

import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.settings.Setting;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells an edit of this node's files from a stale value, by comparing the files with their {@link FileBaseline}s. The files are
 * read again whenever a shared setting changes, so an edit that has no baseline yet is newer than the shared value.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}</i>, except for {@link #conflicts}.
 */
final class FileBaselines {
    private static final Logger LOG = LoggerFactory.getLogger(FileBaselines.class);

    /** Its baseline is the hash of the {@code requirepass} that belongs to the baseline of {@code default}. */
    private static final Setting PASSWORD = Setting.directive("requirepass-hash");

    /** It has a baseline if a user has changed since the file of users was last valid. */
    private static final Setting UNREAD = Setting.directive("unread-users");

    private final ConfiguredSettings files;
    private final Map<Setting, FileBaseline> baselines = new HashMap<>();
    private final Set<Setting> conflicts = new ConcurrentSkipListSet<>();

    FileBaselines(ConfiguredSettings files, Map<Setting, FileBaseline> stored) {
        this.files = files;
        stored.forEach(this::put);
    }

    FileBaseline of(Setting setting) {
        return baselines.getOrDefault(setting, FileBaseline.ABSENT);
    }

    /** The settings that have a baseline. */
    List<Setting> settings() {
        return baselines.keySet().stream()
                .filter(setting -> !setting.equals(PASSWORD) && !setting.equals(UNREAD))
                .toList();
    }

    /** The baselines that the next start needs. */
    Map<Setting, FileBaseline> toStore(SettingsDocument document) {
        Map<Setting, FileBaseline> needed = new HashMap<>(baselines);
        needed.keySet()
                .removeIf(setting ->
                        !document.covers(setting.equals(PASSWORD) ? SettingsDocument.DEFAULT_USER : setting));
        if (baselines.containsKey(UNREAD)) {
            needed.put(UNREAD, of(UNREAD));
        }
        return needed;
    }

    /** Records that a user has changed while the file of users was invalid. */
    void markUnread() {
        put(UNREAD, FileBaseline.of("yes"));
    }

    /** Removes the record of {@link #markUnread}, and returns whether there was one. */
    boolean clearUnread() {
        return baselines.remove(UNREAD) != null;
    }

    /** The settings whose edit is not in effect. Any thread may call it. */
    Set<Setting> conflicts() {
        return Collections.unmodifiableSet(conflicts);
    }

    /** The value that the files give a setting, if they win. */
    @Nullable
    String fileValue(Setting setting, @Nullable String shared) {
        return isPasswordEdited() ? files.value(setting) : files.withSharedPassword(setting, shared);
    }

    private boolean isPasswordEdited() {
        return !Objects.equals(files.passwordHash(), of(PASSWORD).value());
    }

    /** Whether {@code default} has {@code nopass} in the files, and may rely on a {@code requirepass} that this node lacks. */
    boolean lacksPassword(Setting setting, @Nullable String shared) {
        return setting.equals(SettingsDocument.DEFAULT_USER)
                && !isPasswordEdited()
                && UserRules.opens(fileValue(setting, shared), shared);
    }

    /** Whether the files stand for this value. */
    boolean matches(Setting setting, @Nullable String value) {
        return Objects.equals(fileValue(setting, value), value);
    }

    /** Whether the files have a value that the baseline does not know. */
    boolean isNewEdit(Setting setting) {
        String found = files.value(setting);
        return !Objects.equals(found, of(setting).value())
                && !Objects.equals(found, of(setting).seen());
    }

    /** Compares the files with a shared entry. */
    FileState state(Setting setting, Entry shared) {
        String found = files.value(setting);
        FileBaseline baseline = of(setting);
        if (baseline.state() != FileState.LOCAL && !isNewEdit(setting) && hidesNewPassword(setting, shared)) {
            return FileState.CONFLICT;
        }
        if (matches(setting, shared.value())) {
            return Objects.equals(found, shared.value()) ? FileState.CURRENT : FileState.STALE;
        }
        if (!isNewEdit(setting)) {
            return Objects.equals(found, baseline.seen()) ? baseline.state() : FileState.STALE;
        }
        String edited = fileValue(setting, shared.value());
        boolean undoes = setting.isUser()
                && UserRules.isEnabled(edited)
                && (Objects.equals(edited, shared.saved())
                        || lacksPassword(setting, shared.value())
                        || UserRules.undoes(baseline.value(), edited, shared.value())
                        || UserRules.undoes(baseline.seen(), edited, shared.value()));
        return undoes ? FileState.CONFLICT : FileState.EDITED;
    }

    /** Whether an edit of {@code requirepass} has no effect, because a line for {@code default} has other passwords. */
    private boolean hidesNewPassword(Setting setting, Entry shared) {
        if (!setting.equals(SettingsDocument.DEFAULT_USER) || files.passwordHash() == null || !isPasswordEdited()) {
            return false;
        }
        List<String> required = files.requiredPasswords();
        return !UserRules.passwords(files.value(setting)).containsAll(required)
                && !UserRules.passwords(shared.value()).containsAll(required);
    }

    /** Records that the files are not newer than the shared value. */
    void accept(Setting setting) {
        put(setting, FileBaseline.of(files.value(setting)));
        if (setting.equals(SettingsDocument.DEFAULT_USER)) {
            put(PASSWORD, FileBaseline.of(files.passwordHash()));
        }
    }

    /** Records the state of the value that the files have now. A new edit needs no record. */
    void mark(Setting setting, FileState state) {
        if (state == FileState.CURRENT || state == FileState.STALE) {
            accept(setting);
        } else if (state == FileState.EDITED) {
            conflicts.remove(setting);
        } else {
            FileBaseline next = of(setting).with(state, files.value(setting));
            if (state != FileState.LOCAL && !next.equals(of(setting))) {
                LOG.warn(
                        "a shared setting overrides this node's files setting=\"{}\" file_state={}",
                        setting,
                        state.code());
            }
            put(setting, next);
        }
    }

    /** Records that an edit has been shared. The files may have been edited again since. */
    void shared(Setting setting, @Nullable String value) {
        if (matches(setting, value)) {
            accept(setting);
        } else {
            put(setting, FileBaseline.of(value));
        }
    }

    /**
     * Records that a shared setting has changed, which supersedes an earlier edit.
     *
     * @param applied values that the group has had, so that an edit to one of them was not ignored
     */
    void superseded(Setting setting, List<@Nullable String> applied) {
        boolean isEdit = isNewEdit(setting)
                || (conflicts.contains(setting)
                        && Objects.equals(files.value(setting), of(setting).seen()));
        boolean isIgnored = isEdit && applied.stream().noneMatch(value -> matches(setting, value));
        mark(setting, isIgnored ? FileState.CONFLICT : FileState.STALE);
    }

    private void put(Setting setting, FileBaseline baseline) {
        if (baseline.equals(FileBaseline.ABSENT)) {
            baselines.remove(setting);
        } else {
            baselines.put(setting, baseline);
        }
        if (baseline.state() == FileState.CONFLICT) {
            conflicts.add(setting);
        } else {
            conflicts.remove(setting);
        }
    }
}
