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
 * Reads and atomically replaces this node's {@link SettingsFile}, and publishes the document that it holds.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}</i>, except for the two texts.
 */
final class SettingsStore {
    private final Path path;
    private @Nullable SettingsFile stored;
    private volatile @Nullable String memberText;

    SettingsStore(Path path) throws IOException {
        this.path = path;
        publish(read(path));
    }

    /** What the file holds, or null if there is none. */
    @Nullable
    SettingsFile stored() {
        return stored;
    }

    /** The stored document as the members exchange it and a restore writes it, or null. */
    @Nullable
    String memberText() {
        return memberText;
    }

    /** Writes and syncs the file unless it has these contents. */
    void write(SettingsFile next) throws IOException {
        if (!next.equals(stored)) {
            PrivateFile.replace(
                    path, SettingsText.encode(next.document(), next.baselines()).getBytes(StandardCharsets.US_ASCII));
            publish(next);
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(path);
        LocalFiles.sync(Objects.requireNonNull(path.getParent()));
        publish(null);
    }

    /** Whether the file, if there must be one, passes its checksum. Otherwise the next write replaces it. */
    boolean verify() throws IOException {
        if (stored == null || new StateFile(path).isIntact()) {
            return true;
        }
        stored = null;
        return false;
    }

    private void publish(@Nullable SettingsFile file) {
        stored = file;
        memberText = file == null ? null : SettingsText.encode(file.document(), null);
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
