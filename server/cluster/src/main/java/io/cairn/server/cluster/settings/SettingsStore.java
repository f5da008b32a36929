package io.cairn.server.cluster.settings;

import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.StateFile;
import io.cairn.server.config.PrivateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and atomically replaces this node's {@link SettingsFile}.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class SettingsStore {
    private final Path path;
    private @Nullable SettingsFile stored;

    /** @param isRead false if there is no file, or one that is to be ignored */
    SettingsStore(Path path, boolean isRead) throws IOException {
        this.path = path;
        stored = isRead ? read(path) : null;
    }

    /** What the file holds, or null if there is none. */
    @Nullable
    SettingsFile stored() {
        return stored;
    }

    /** Writes and syncs the file unless it has this document. An empty one deletes the file. */
    void write(SettingsDocument document) throws IOException {
        SettingsFile next = document.equals(SettingsDocument.EMPTY) ? null : new SettingsFile(document, false);
        if (Objects.equals(next, stored)) {
            return;
        }
        if (next == null) {
            Files.deleteIfExists(path);
            LocalFiles.sync(Objects.requireNonNull(path.getParent()));
        } else {
            PrivateFile.replace(path, SettingsText.encode(document).getBytes(StandardCharsets.US_ASCII));
        }
        stored = next;
    }

    /** Whether the file, if there must be one, passes its checksum. Otherwise the next write replaces it. */
    boolean verify() throws IOException {
        if (stored == null || new StateFile(path).isIntact()) {
            return true;
        }
        stored = null;
        return false;
    }

    /** Reads the file, or returns null if there is none. */
    private static @Nullable SettingsFile read(Path path) throws IOException {
        String text = new StateFile(path).read(StandardCharsets.ISO_8859_1);
        if (text == null) {
            return null;
        }
        String header = text.lines().findFirst().orElse("");
        if (header.matches(SettingsText.FORMAT + "[0-9]+")
                && !List.of(SettingsText.FORMAT_1, SettingsText.FORMAT_2).contains(header)) {
            throw new IOException(
                    "file " + path + " has the format \"" + header + "\": use the version of Cairn that wrote it");
        }
        try {
            return SettingsText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "file " + path + " is corrupt: delete it, and start this node while another member is the primary,"
                            + " which then sends the shared settings and users again. A node outside a group then has only the users of"
                            + " its own files",
                    e);
        }
    }

    /** Whether the file claims to be in format 1, which it does not verify. */
    static boolean hasFormat1(Path path) throws IOException {
        return Files.readString(path, StandardCharsets.ISO_8859_1).startsWith(SettingsText.FORMAT_1 + "\n");
    }
}
