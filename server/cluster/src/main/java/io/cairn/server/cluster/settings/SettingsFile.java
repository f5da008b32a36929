package io.cairn.server.cluster.settings;

import io.cairn.platform.files.LocalFiles;
import io.cairn.server.config.PrivateFile;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code group-settings} in the data directory. It is a {@link SettingsDocument} with three more fields on each
 * line: the two values of {@link Configured}, and {@code own} or {@code shared}. It is replaced atomically.
 *
 * <p><i>Immutable.</i>
 */
record SettingsFile(SettingsDocument document, Map<Setting, Configured> configured) {
    /**
     * What this node's configuration had for a shared setting, by which a start recognizes an edit.
     *
     * @param saved the value in its main file, which differs only if another source may override that
     * @param isOwn whether the operator has saved or loaded it on this node in place of the shared value
     */
    record Configured(@Nullable String value, @Nullable String saved, boolean isOwn) {
        boolean explains(@Nullable String found) {
            return Objects.equals(found, value) || Objects.equals(found, saved);
        }
    }

    static final String NAME = "group-settings";

    /** Reads the file, or returns null if there is none. */
    static @Nullable SettingsFile read(Path path) throws IOException {
        if (!Files.exists(path)) {
            return null;
        }
        String text = Files.readString(path, StandardCharsets.ISO_8859_1);
        String header = text.lines().findFirst().orElse("");
        if (header.matches(SettingsDocument.FORMAT + "[0-9]+") && !header.equals(SettingsDocument.HEADER)) {
            throw new IOException(
                    "file " + path + " has the format \"" + header + "\": use the version of Cairn that wrote it");
        }
        try {
            return parse(text);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "file " + path + " is corrupt: delete it, and start this node while another member is the primary,"
                            + " which then sends the shared settings and users again",
                    e);
        }
    }

    /** Whether the file on the disk exists and passes its checksum. */
    static boolean isIntact(Path path) throws IOException {
        try (InputStream in = LocalFiles.readUncached(path)) {
            parse(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
            return true;
        } catch (NoSuchFileException | IllegalArgumentException e) {
            return false;
        }
    }

    static SettingsFile parse(String text) {
        Map<Setting, List<String>> suffixes = new HashMap<>();
        SettingsDocument document = SettingsDocument.parse(text, suffixes);
        Map<Setting, Configured> configured = new HashMap<>();
        suffixes.forEach((setting, fields) -> {
            SettingsDocument.require(fields.size() == 3 && fields.get(2).matches("own|shared"), "invalid fields");
            configured.put(
                    setting,
                    new Configured(
                            SettingsDocument.parseValue(fields.get(0)),
                            SettingsDocument.parseValue(fields.get(1)),
                            fields.get(2).equals("own")));
        });
        return new SettingsFile(document, configured);
    }

    void write(Path path) throws IOException {
        String text = document.encode(setting -> {
            Configured local = Objects.requireNonNull(configured.get(setting));
            return " " + SettingsDocument.encodeValue(local.value()) + " " + SettingsDocument.encodeValue(local.saved())
                    + (local.isOwn() ? " own" : " shared");
        });
        PrivateFile.replace(path, text.getBytes(StandardCharsets.US_ASCII));
    }
}
