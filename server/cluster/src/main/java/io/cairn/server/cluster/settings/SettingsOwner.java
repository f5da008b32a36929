package io.cairn.server.cluster.settings;

import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * What serializes the access to a node's {@link SharedSettings}.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SettingsOwner extends SettingChanges {
    /** The settings, of which other classes may use only the accessors. */
    SharedSettings settings();

    /**
     * Reads the node's files again, and compares them with the shared settings.
     *
     * @throws io.cairn.server.command.CommandException if a file is unreadable or invalid
     */
    List<FileDifference> differences();

    /**
     * Gives shared settings the values in this node's files, and returns how many have changed.
     *
     * @param applied receives that number too, even if the command then fails because the change lacks a quorum
     */
    int reset(Session client, Predicate<Setting> selected, IntConsumer applied);

    /** Runs GROUP CREATE, which seeds the settings of the new group. */
    default void createGroup(Runnable work) {
        work.run();
    }

    @Override
    default boolean waitsForDisk() {
        return true;
    }
}
