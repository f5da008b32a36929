package io.cairn.server.cluster.settings;

import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.cluster.settings.SettingsDocument.Entry;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the commands that change, load and save settings. On a primary each one yields the next revision of the
 * {@link SharedSettings}, which the caller stores and replicates. On a replica it stays local.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}</i>, except for {@link #affectedBy}.
 */
final class SettingsEditor {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsEditor.class);

    /** The part of the document that enabled users cannot take, so that revocations and directives still fit. */
    private static final int RESERVED_BYTES = 32 << 10;

    private final SharedSettings settings;
    private final LiveSettings live;
    private final SharedAclFile aclFile;

    SettingsEditor(SharedSettings settings) {
        this.settings = settings;
        live = settings.live;
        aclFile = new SharedAclFile(settings);
    }

    /** The settings that go into the document if a command changes the named ones. It does not block. */
    List<Setting> affectedBy(List<Setting> named) {
        Setting password = Setting.directive(Directives.REQUIREPASS.name());
        return named.stream()
                .map(setting -> setting.equals(password) ? SettingsDocument.DEFAULT_USER : setting)
                .filter(settings::isRecorded)
                .toList();
    }

    /** Runs CONFIG SET, ACL SETUSER or ACL DELUSER. */
    void change(List<Setting> affected, Runnable work, boolean isPrimary) {
        Map<Setting, @Nullable String> before = new HashMap<>();
        affected.forEach(setting -> before.put(setting, live.value(setting)));
        work.run();
        Set<Setting> edits = new TreeSet<>(settings.edited);
        affected.forEach(settings.edited::remove);
        if (isPrimary && !share(affected)) {
            live.apply(affected, before::get);
            settings.edited.addAll(edits);
            throw tooLarge();
        }
        affected.forEach(live.rejected::remove);
    }

    /** Makes the live values the shared ones. Returns false if the document would become too large. */
    boolean share(Collection<Setting> changed) {
        if (changed.isEmpty()) {
            return true;
        }
        settings.readFiles();
        Map<Setting, Entry> entries = new HashMap<>();
        for (Setting setting : changed) {
            String value = live.value(setting);
            boolean needsSave = setting.isUser() && live.users().haveFile() && !settings.edited.contains(setting);
            entries.put(
                    setting,
                    new Entry(
                            settings.document().nextRevision(),
                            value,
                            needsSave ? aclFile.savedAfter(setting, value) : value));
        }
        SettingsDocument next = settings.document().with(entries);
        return advance(changed.stream().anyMatch(settings.edited::contains) ? next.fromFiles() : next);
    }

    /** The edits that this node has started with, and must {@link #share} as the primary. */
    List<Setting> unsharedEdits() {
        return settings.edited.stream().filter(settings::isShareable).toList();
    }

    /** Whether the document lists all users, and knows this node's replication user. */
    boolean isComplete() {
        SettingsDocument document = settings.document();
        Setting user = live.replicationUser();
        return document.isComplete()
                && (!document.covers(user) || !document.entry(user).isEmpty());
    }

    /** Adds all users of this primary to the document. Returns false if they do not fit. */
    boolean complete() {
        settings.readFiles();
        return advance(settings.document().completed(live.values(Setting.Kind.USER), live.replicationUser()));
    }

    /** Runs ACL LOAD, and returns the users that it has changed. */
    Set<Setting> loadUsers(boolean isPrimary) {
        Map<Setting, @Nullable String> loaded = aclFile.load(isPrimary);
        SettingsDocument document = settings.document();
        Map<Setting, Entry> entries = new HashMap<>();
        loaded.forEach((user, value) -> {
            Entry old = document.entry(user);
            boolean isNew = !Objects.equals(value, live.value(user))
                    || (settings.isShared(user) && !old.equals(new Entry(old.revision(), value, value)));
            if (isNew && settings.isRecorded(user)) {
                entries.put(user, new Entry(document.nextRevision(), value, value));
            }
        });
        if (isPrimary && !entries.isEmpty() && !advance(document.with(entries).fromFiles())) {
            throw tooLarge();
        }
        live.apply(loaded.keySet(), loaded::get);
        settings.matchFiles(settings.files.values());
        return entries.keySet();
    }

    /** Runs CONFIG REWRITE or ACL SAVE. {@code savesSharedUsers} is true if it saves the users of a primary. */
    void save(Runnable work, boolean savesSharedUsers) {
        settings.readFiles();
        Map<Setting, String> before = settings.files.values();
        work.run();
        settings.readFiles();
        settings.matchFiles(before);
        if (savesSharedUsers && !settings.document().equals(SettingsDocument.EMPTY)) {
            settings.advance(settings.document().saved());
        }
    }

    /** Takes the document of the primary, and repeats an ACL SAVE of that node. {@code kept} is not applied. */
    void receive(SettingsDocument next, Set<Setting> kept) {
        if (settings.receive(next, kept) && live.users().haveFile()) {
            aclFile.followSave();
        }
    }

    /** Returns directives to the value in each node's files, and users to that in the primary's. Returns their number. */
    int reset(Predicate<Setting> selected) {
        settings.readFiles();
        SettingsDocument document = settings.document();
        List<Setting> removed = new ArrayList<>();
        Map<Setting, Entry> imported = new HashMap<>();
        for (Setting setting : settings.known().stream()
                .filter(selected)
                .filter(document::covers)
                .toList()) {
            String value = settings.files.value(setting);
            if (setting.equals(SettingsDocument.DEFAULT_USER) && UserRules.opens(value, live.value(setting))) {
                throw new CommandException("ERR This node's files have no password for the default user. Nothing was"
                        + " reset. Add one to the files, or run ACL SETUSER default nopass to remove the password");
            }
            Entry configured = new Entry(0, value, value);
            if (!setting.isUser() || !document.isComplete()) {
                removed.add(setting);
            } else if (settings.isRecorded(setting) && !configured.equals(document.entry(setting))) {
                imported.put(setting, configured);
            }
        }
        int count = removed.size() + imported.size();
        if (count > 0) {
            if (!advance(document.with(imported).without(removed).fromFiles())) {
                throw tooLarge();
            }
            LOG.info("shared settings were reset count={}", count);
        }
        return count;
    }

    private boolean advance(SettingsDocument next) {
        SettingsDocument now = settings.document();
        int length = SettingsText.encode(next, null).length();
        boolean takesReserve = length > SharedDocument.MAX_LENGTH - RESERVED_BYTES
                && length > SettingsText.encode(now, null).length()
                && next.entries().entrySet().stream().anyMatch(each -> needsSpace(each.getKey(), each.getValue()));
        if (length > SharedDocument.MAX_LENGTH || takesReserve) {
            return false;
        }
        settings.advance(next);
        return true;
    }

    /** Whether an entry creates a user, or changes one without disabling it. */
    private boolean needsSpace(Setting setting, Entry entry) {
        String before = settings.document().entry(setting).value();
        return setting.isUser()
                && !Objects.equals(before, entry.value())
                && (before == null || UserRules.isEnabled(entry.value()));
    }

    private static CommandException tooLarge() {
        return new CommandException("ERR The shared settings would exceed " + SharedDocument.MAX_LENGTH
                + " bytes. Delete users, and run ACL SAVE if there is an aclfile");
    }
}
