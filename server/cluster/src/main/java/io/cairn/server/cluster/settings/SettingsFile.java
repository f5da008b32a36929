package io.cairn.server.cluster.settings;

import io.cairn.server.config.GroupDirectives;

/**
 * The contents of the file {@code group-settings} in the data directory, in a format of {@link SettingsText}.
 *
 * <p><i>Immutable.</i>
 *
 * @param isLegacy whether a node of release 1.5 or earlier wrote it. Such a file does not say whether the group still shares
 */
record SettingsFile(SettingsDocument document, boolean isLegacy) {
    static final String NAME = GroupDirectives.SETTINGS_FILE;
}
