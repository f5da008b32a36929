package io.cairn.server.cluster.settings;

import io.cairn.server.command.CommandException;
import io.cairn.server.config.ConfigText;
import io.cairn.server.info.InfoSection;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link SharedSettings} of a node without sharing, which has left its group or was restored from a group's backup.
 * They apply and record changes until the node's own files have the same values. Their file is then deleted, and all
 * commands work as on any server.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DetachedSettings implements SettingsOwner {
    private static final Logger LOG = LoggerFactory.getLogger(DetachedSettings.class);

    private final SharedSettings settings;
    private final SettingsEditor editor;

    /** Creates the owner of settings that are {@linkplain SharedSettings#isDetached detached}. */
    public DetachedSettings(SharedSettings settings) {
        this.settings = settings;
        editor = new SettingsEditor(settings);
    }

    /** Records the edits that the node has started with. Call it after {@link SharedSettings#applyTo}. */
    public synchronized void start() {
        if (!editor.share(editor.unsharedEdits())) {
            LOG.warn("the edited users are in effect, but too large for the settings of the former group");
        }
        try {
            store();
        } catch (IOException e) { // a server must start on a full disk, and the next start finds the same edits
            LOG.error("cannot store the settings of the former group reason=\"{}\"", e.toString());
        }
        if (isActive()) {
            LOG.warn(
                    "the users and directives of the former group override this node's files; save them with CONFIG REWRITE,"
                            + " and with ACL SAVE if there is an aclfile");
        }
    }

    /** Whether the settings still apply. */
    boolean isActive() {
        return settings.storedText() != null;
    }

    @Override
    public SharedSettings settings() {
        return settings;
    }

    @Override
    public void change(Session client, List<Setting> named, Runnable work) {
        List<Setting> affected = editor.affectedBy(named);
        if (affected.isEmpty()) {
            work.run();
        } else {
            run(() -> editor.change(affected, work, true), work);
        }
    }

    @Override
    public void loadUsers(Session client, Runnable work) {
        run(() -> editor.loadUsers(true), work);
    }

    @Override
    public void save(Session client, boolean savesUsers, Runnable work) {
        run(() -> editor.save(work, savesUsers), work);
    }

    @Override
    public int reset(Session client, Predicate<Setting> selected) {
        AtomicInteger count = new AtomicInteger();
        run(() -> count.set(editor.reset(selected)), () -> {});
        return count.get();
    }

    @Override
    public synchronized List<SettingSources.Source> sources() {
        settings.readFiles();
        return new SettingSources(settings).all();
    }

    /** Runs a command in its recorded form while the settings apply, and otherwise in its plain form. */
    synchronized void run(Runnable recorded, Runnable plain) {
        if (!isActive()) {
            plain.run();
            return;
        }
        recorded.run();
        try {
            store();
        } catch (IOException e) {
            throw new CommandException("ERR The command took effect, but a restart may undo it, because "
                    + SettingsFile.NAME + " cannot be written: " + ConfigText.reason(e));
        }
    }

    private void store() throws IOException {
        if (settings.known().stream()
                .filter(settings::isShared)
                .allMatch(setting -> settings.state(setting) == FileState.CURRENT)) {
            settings.delete();
            LOG.info("deleted the settings of the former group, because this node's files have the same values");
        } else {
            settings.store();
        }
    }

    /** Adds the edits that are not in effect to INFO. */
    public void addTo(InfoSection.Fields fields) {
        SettingsComparison.addConflicts(fields, settings);
    }
}
