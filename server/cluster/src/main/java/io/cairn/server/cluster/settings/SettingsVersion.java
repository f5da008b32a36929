package io.cairn.server.cluster.settings;

import io.cairn.replication.peer.SharedDocument;

/**
 * A {@link SettingsDocument} as replication sends it.
 *
 * <p><i>Immutable.</i>
 */
record SettingsVersion(SettingsDocument document) implements SharedDocument.Version {
    @Override
    public String text() {
        return SettingsText.encode(document);
    }

    @Override
    public String changesSince(SharedDocument.Version earlier) {
        return SettingsText.encodeChanges(((SettingsVersion) earlier).document, document);
    }
}
