package io.cairn.server.settings;

import io.cairn.server.session.Session;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the work of the commands that change, load or save settings. Work that throws has changed nothing. An
 * implementation may hold the client's reply until other nodes have the change, or throw after the work if they cannot
 * receive it.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SettingChanges {
    /** Keeps all changes on this node. */
    SettingChanges LOCAL = new SettingChanges() {};

    /** Whether {@link #change} waits for the disk, and so must not run on an event loop. */
    default boolean waitsForDisk() {
        return false;
    }

    /**
     * Throws a {@link io.cairn.server.command.CommandException} if this node must not change a user. It does not block.
     *
     * @param rules supplies the resulting definition, or null for a deletion
     */
    default void checkUser(String name, Supplier<@Nullable String> rules) {}

    /** The same for a new value of {@code requirepass}. */
    default void checkPassword(String password) {}

    /** Runs CONFIG SET, ACL SETUSER or ACL DELUSER. */
    default void change(Session client, List<Setting> settings, Runnable work) {
        work.run();
    }

    /** Runs ACL LOAD. {@code work} replaces all users with those of the file; an implementation may do that by itself. */
    default void loadUsers(Session client, Runnable work) {
        work.run();
    }

    /** Runs CONFIG REWRITE or ACL SAVE, which writes this node's files. */
    default void save(Session client, boolean savesUsers, Runnable work) {
        work.run();
    }
}
