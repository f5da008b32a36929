package io.cairn.server.backup.restore;

import io.cairn.platform.files.StateFile;
import io.cairn.server.backup.archive.Lines;
import io.cairn.server.backup.archive.Origin;
import io.cairn.server.backup.storage.ArchiveFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code RESTORED_SLOTS}, with the slots of the shard whose backup was restored into a data directory. The node
 * reports them in INFO, so that {@code cairn cluster create} can tell an empty slot from one whose backup is missing.
 *
 * <pre>
 *   'cairn slots 1' LF, followed by an {@link Origin}
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param directory the data directory
 */
public record RestoredSlots(Path directory) {
    private static final String KIND = "cairn slots";
    private static final int VERSION = 1;

    private StateFile file() {
        return new StateFile(directory.resolve("RESTORED_SLOTS"));
    }

    /** Records the slots durably, or deletes the record if they are null. */
    void write(@Nullable BitSet slots) throws IOException {
        if (slots == null) {
            file().delete();
        } else {
            file().write(KIND + " " + VERSION + "\n" + new Origin(null, slots, false).text());
        }
    }

    /** The slots, or null if the directory was not restored from a backup that records them. */
    public @Nullable BitSet read() throws IOException {
        String text = file().read(StandardCharsets.ISO_8859_1);
        return text == null
                ? null
                : Origin.read(Lines.parse(ArchiveFile.local(file().path()), text, KIND, VERSION))
                        .slots();
    }
}
