package io.cairn.server.cluster.settings;

import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.util.List;
import java.util.function.Predicate;

/**
 * What serializes the access to a node's {@link SharedSettings}.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SettingsOwner extends SettingChanges {
    /** The settings, of which other classes may use only the accessors. */
    SharedSettings settings();

    /** Reads the node's files again, and returns the source of each value. */
    List<SettingSources.Source> sources();

    /** Returns settings to their configured values, and returns their number. */
    int reset(Session client, Predicate<Setting> selected);

    @Override
    default boolean waitsForDisk() {
        return true;
    }
}
