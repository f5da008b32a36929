package io.cairn.server.cluster.settings;

import io.cairn.server.cluster.settings.SettingsEditor.Role;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.ConfigText;
import io.cairn.server.info.InfoSection;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link SharedSettings} of a node that does not share. If it has left its group or was restored from a group's
 * backup, they apply and record changes until the node's own files have the same values. They are then deleted, and all
 * commands work as on any server.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DetachedSettings implements SettingsOwner {
    private static final Logger LOG = LoggerFactory.getLogger(DetachedSettings.class);

    private final SharedSettings settings;
    private final SettingsEditor editor;

    /** Creates the owner, which {@link #start} activates. */
    public DetachedSettings(SharedSettings settings) {
        this.settings = settings;
        editor = new SettingsEditor(settings);
    }

    /** Takes over the settings of a server without {@code group-enabled}. Call it after {@link SharedSettings#applyTo}. */
    public synchronized void start() {
        settings.detach();
        forgetIfSaved();
        try {
            settings.store();
        } catch (IOException e) { // a server must start on a full disk
            LOG.error("cannot store the settings of the former group reason=\"{}\"", e.toString());
        }
        settings.logDifferences();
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
            run(() -> editor.change(affected, work, Role.PRIMARY), work);
        }
    }

    @Override
    public void loadUsers(Session client, Runnable work) {
        run(() -> editor.loadUsers(Role.PRIMARY), work);
    }

    @Override
    public void save(Session client, boolean savesUsers, Runnable work) {
        Runnable saving = () -> settings.suspensions.saving(work);
        run(saving, saving);
    }

    @Override
    public int reset(Session client, Predicate<Setting> selected, IntConsumer applied) {
        AtomicInteger count = new AtomicInteger();
        run(() -> count.set(editor.reset(selected)), () -> {});
        applied.accept(count.get());
        return count.get();
    }

    @Override
    public synchronized List<FileDifference> differences() {
        settings.readFiles();
        return settings.differences();
    }

    /** Runs a command in its recorded form while the settings apply, and otherwise in its plain form. */
    private synchronized void run(Runnable recorded, Runnable plain) {
        if (!settings.document().hasValues()) {
            plain.run();
            return;
        }
        recorded.run();
        forgetIfSaved();
        try {
            settings.store();
        } catch (IOException e) {
            throw new CommandException("ERR The command took effect, but a restart may undo it, because "
                    + SettingsFile.NAME + " cannot be written: " + ConfigText.reason(e));
        }
    }

    /** Drops the values if the files have the same ones. The caller stores the result. */
    synchronized void forgetIfSaved() {
        if (!settings.document().hasValues()) {
            return;
        }
        try {
            if (differences().stream().allMatch(each -> each.setting().equals(SettingsDocument.SHARING))) {
                settings.forgetValues();
                LOG.info("deleted the settings of the former group, because this node's files have the same values");
            }
        } catch (CommandException e) {
            LOG.warn("keeping the settings of the former group reason=\"{}\"", e.getMessage());
        }
    }

    /** Says in INFO whether the settings still apply. */
    public void addTo(InfoSection.Fields fields) {
        settings.addTo(fields);
    }
}
