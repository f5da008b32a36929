package io.cairn.server.cluster.settings;

import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.StateFile;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.config.PrivateFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes this node's {@link SettingsFile}. A small file is replaced atomically. A large one becomes a
 * {@link SettingsJournal}, so that the cost of a change does not depend on the number of users.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class SettingsStore {
    /** Up to this length, the sync costs more than writing the whole file. */
    private static final int SMALL_LENGTH = 64 << 10;

    private static final List<String> FORMATS =
            List.of(SettingsText.FORMAT_1, SettingsText.FORMAT_2, SettingsJournal.FORMAT_3, SealedPasswords.FORMAT_4);

    private final Path path;
    private final Path sealedPath; // keeps a restored file while its passwords cannot be opened
    private @Nullable SealedPasswords sealed;
    private boolean hasSealedFile;
    private @Nullable SettingsFile stored;
    private boolean isJournal;
    private boolean isRestored; // whether the file is still in the format of an archive
    private long appendableBytes; // until the file is replaced; 0 if it may have a torn tail

    /** @param isRead false if there is no file, or one that is to be ignored */
    SettingsStore(Path path, boolean isRead) throws IOException {
        this.path = path;
        sealedPath = path.resolveSibling(SettingsFile.NAME + ".sealed");
        String text = isRead ? new StateFile(path).read(StandardCharsets.ISO_8859_1) : null;
        if (text != null) {
            stored = read(text);
            isJournal = text.startsWith(SettingsJournal.FORMAT_3);
            isRestored = text.startsWith(SealedPasswords.FORMAT_4);
            String kept = new StateFile(sealedPath).read(StandardCharsets.ISO_8859_1);
            hasSealedFile = kept != null;
            sealed = readSealed(isRestored ? text : kept);
        }
    }

    private @Nullable SealedPasswords readSealed(@Nullable String text) throws IOException {
        try {
            return text == null ? null : new SealedPasswords(text);
        } catch (IllegalArgumentException e) {
            throw new IOException("file " + sealedPath + " is corrupt: delete it, or restore the backup again", e);
        }
    }

    /** The passwords of a restored archive, or null if there are none that have yet to be opened. */
    @Nullable
    SealedPasswords sealed() {
        return sealed;
    }

    /** Notes that the next {@link #write} has those passwords. */
    void forgetSealed() {
        sealed = null;
    }

    /** What the file holds, or null if there is none. */
    @Nullable
    SettingsFile stored() {
        return stored;
    }

    /**
     * Writes and syncs the file unless it has this document. An empty one deletes the file.
     *
     * @param mayAppend false to leave a file that release 2.0 reads, if that release can share the document
     */
    void write(SettingsDocument document, boolean mayAppend) throws IOException {
        if (sealed != null && !hasSealedFile) {
            PrivateFile.replace(sealedPath, sealed.text().getBytes(StandardCharsets.US_ASCII));
            hasSealedFile = true;
        }
        writeSettings(document, mayAppend);
        if (sealed == null && hasSealedFile) {
            new StateFile(sealedPath).delete();
            hasSealedFile = false;
        }
    }

    private void writeSettings(SettingsDocument document, boolean mayAppend) throws IOException {
        SettingsFile next = document.equals(SettingsDocument.EMPTY) ? null : new SettingsFile(document, false);
        long length = SettingsText.length(document);
        boolean needsJournal = length > (mayAppend ? SMALL_LENGTH : SharedDocument.FORMER_MAX_LENGTH);
        if (Objects.equals(next, stored) && !isRestored && (needsJournal || !isJournal)) {
            return;
        }
        long appendable = appendableBytes;
        appendableBytes = 0;
        String change = stored == null || appendable == 0 ? null : SettingsJournal.change(stored.document(), document);
        if (next == null) {
            Files.deleteIfExists(path);
            LocalFiles.sync(Objects.requireNonNull(path.getParent()));
        } else if (needsJournal && change != null && change.length() <= appendable) {
            stored = null; // a failed append may still reach the disk
            Files.writeString(path, change, StandardCharsets.US_ASCII, StandardOpenOption.APPEND);
            LocalFiles.sync(path);
            appendableBytes = appendable - change.length();
        } else {
            String text = needsJournal ? SettingsJournal.start(document) : SettingsText.encode(document);
            PrivateFile.replace(path, text.getBytes(StandardCharsets.US_ASCII));
            appendableBytes = needsJournal ? length : 0;
        }
        isJournal = needsJournal;
        isRestored = false;
        stored = next;
    }

    /** Whether the file on the disk, if there must be one, has the stored settings. Otherwise the next write replaces it. */
    boolean verify() throws IOException {
        if (stored == null || stored.equals(readUncached())) {
            return true;
        }
        stored = null;
        return false;
    }

    /** Returns null if the file is missing or corrupt. */
    private @Nullable SettingsFile readUncached() throws IOException {
        try (InputStream in = LocalFiles.readUncached(path)) {
            return parse(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException | IllegalArgumentException e) {
            return null;
        }
    }

    private static SettingsFile parse(String text) {
        if (text.startsWith(SealedPasswords.FORMAT_4 + "\n")) {
            return new SettingsFile(new SealedPasswords(text).document(), false);
        }
        return text.startsWith(SettingsJournal.FORMAT_3 + "\n")
                ? new SettingsFile(SettingsJournal.parse(text), false)
                : SettingsText.parse(text);
    }

    private SettingsFile read(String text) throws IOException {
        String header = text.lines().findFirst().orElse("");
        if (header.matches(SettingsText.FORMAT + "[0-9]+") && !FORMATS.contains(header)) {
            throw new IOException(
                    "file " + path + " has the format \"" + header + "\": use the version of Cairn that wrote it");
        }
        try {
            return parse(text);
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
