package io.cairn.server.cluster.settings;

import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the file {@code group-settings} in the data directory, in a format of {@link SettingsText}.
 *
 * <p><i>Immutable.</i>
 *
 * @param baselines null in a file that was restored from a backup
 * @param isFormat1 whether release 1.3 wrote it, which did not read the node's files again when a setting changed
 */
record SettingsFile(SettingsDocument document, @Nullable Map<Setting, FileBaseline> baselines, boolean isFormat1) {
    static final String NAME = GroupDirectives.SETTINGS_FILE;
}
