package io.cairn.server.cluster.settings;

import io.cairn.server.acl.AclException;
import io.cairn.server.acl.ConfiguredUsers;
import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.command.CommandException;
import io.cairn.server.settings.Setting;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges this node's ACL file with the shared users, so that the files of a group act like the file of one server.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class SharedAclFile {
    private static final Logger LOG = LoggerFactory.getLogger(SharedAclFile.class);

    private final SharedSettings settings;
    private final ConfiguredSettings files;
    private final FileBaselines baselines;

    SharedAclFile(SharedSettings settings) {
        this.settings = settings;
        files = settings.files;
        baselines = settings.baselines;
    }

    private List<Setting> users() {
        return settings.known().stream().filter(Setting::isUser).toList();
    }

    /**
     * Returns the value that ACL LOAD gives each user. It applies edits, skips stale lines, and on a primary discards the
     * changes that were never saved.
     *
     * @throws CommandException if the file and the group have both changed a user
     */
    Map<Setting, @Nullable String> load(boolean isPrimary) {
        ConfiguredUsers alone = files.readForLoad(settings.live.users());
        settings.checkRepairedFile();
        Map<Setting, @Nullable String> loaded = new TreeMap<>();
        List<Setting> stale = new ArrayList<>();
        List<Setting> conflicts = new ArrayList<>();
        for (Setting user : users()) {
            Entry entry = settings.document().entry(user);
            boolean isUnsaved = isPrimary && !entry.isSaved();
            if (!settings.isShared(user)) {
                loaded.put(user, alone.rules().get(user.name()));
            } else if (isUnsaved && has(user, entry.saved()) && !settings.maySavedLineBeRevoked(user)) {
                loaded.put(user, entry.saved());
            } else if (has(user, entry.value()) || isLoadableEdit(user)) {
                loaded.put(user, files.withSharedPassword(user, entry.value()));
            } else if (!isUnsaved && settings.state(user) == FileState.STALE) {
                loaded.put(user, entry.value());
                stale.add(user);
            } else {
                conflicts.add(user);
            }
        }
        if (!conflicts.isEmpty()) {
            throw new CommandException("ERR The ACL file conflicts with the shared definition of these users: "
                    + SettingSources.names(conflicts)
                    + ". Nothing was loaded. Run ACL SAVE and repeat your edit, or run GROUP RESET-SETTINGS USER <name>"
                    + " on the primary to use the line in its file");
        }
        if (!stale.isEmpty()) {
            LOG.info(
                    "ACL LOAD keeps the shared users that are newer than the file users=\"{}\"",
                    SettingSources.names(stale));
        }
        return loaded;
    }

    private boolean has(Setting user, @Nullable String value) {
        return Objects.equals(files.withSharedPassword(user, value), value);
    }

    /** As on one server, an edit of the saved line also replaces a change that was never saved. */
    private boolean isLoadableEdit(Setting user) {
        FileState state = settings.state(user);
        Entry entry = settings.document().entry(user);
        return state == FileState.EDITED
                || state == FileState.LOCAL
                || (baselines.isNewEdit(user)
                        && !settings.maySavedLineBeRevoked(user)
                        && !baselines.lacksPassword(user, entry.value())
                        && Objects.equals(baselines.of(user).seen(), entry.saved()));
    }

    /** What the ACL file of one server would have for a user after a command has given it a new value. */
    @Nullable
    String savedAfter(Setting user, @Nullable String value) {
        Entry entry = settings.document().entry(user);
        boolean isFileNewer =
                !settings.isShared(user) || isLoadableEdit(user) || settings.state(user) == FileState.CURRENT;
        String saved = isFileNewer ? baselines.fileValue(user, entry.value()) : entry.saved();
        if (saved == null || !user.equals(SettingsDocument.DEFAULT_USER) || !files.usesRequirepass()) {
            return saved;
        }
        // The ACL file has no password for default, so loading it does not bring back a removed one.
        List<String> passwords = UserRules.passwords(value);
        boolean keepsPasswords = !UserRules.isOpen(saved) && passwords.containsAll(UserRules.passwords(saved));
        return keepsPasswords || UserRules.isOpen(value) ? saved : UserRules.withPasswords(saved, passwords);
    }

    /** Writes the users that the primary has saved. A file with an edit is left alone, and is stale from then on. */
    void followSave() {
        Map<String, String> saved = new HashMap<>();
        List<Setting> edits = new ArrayList<>();
        for (Setting user : users()) {
            String value =
                    settings.isShared(user) ? settings.document().entry(user).saved() : settings.live.value(user);
            if (value != null) {
                saved.put(user.name(), value);
            }
            if (!has(user, value) && hasEdit(user)) {
                edits.add(user);
            }
        }
        if (edits.isEmpty() && files.isValid()) {
            write(saved);
            return;
        }
        LOG.warn(
                "ACL SAVE on the primary leaves this node's file alone, because it was edited users=\"{}\"",
                SettingSources.names(edits));
        edits.stream()
                .filter(user -> settings.isShared(user) && baselines.isNewEdit(user) && !settings.edited.contains(user))
                .forEach(user -> baselines.mark(user, FileState.CONFLICT));
    }

    private boolean hasEdit(Setting user) {
        return settings.isShared(user)
                ? EnumSet.of(FileState.EDITED, FileState.LOCAL, FileState.CONFLICT)
                        .contains(settings.state(user))
                : baselines.isNewEdit(user);
    }

    private void write(Map<String, String> saved) {
        try {
            settings.live.users().save(saved);
        } catch (AclException e) {
            LOG.warn("cannot repeat the primary's ACL SAVE; the shared users stay in effect reason=\"{}\"", e.reason());
            return;
        }
        settings.readFiles();
        users().forEach(baselines::accept);
    }
}
