package io.cairn.server.backup.tool;

import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.ArchiveKeys;
import io.cairn.server.backup.archive.KeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of the tools that read an encrypted archive.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class KeyOptions {
    @Mixin
    private KeyFileOption file = new KeyFileOption();

    @Option(
            names = "--allow-plain",
            description = "With a key, also trust the files of the archive that are not encrypted")
    private boolean allowsPlain;

    /** Opens the archive at a directory or URL. */
    public Archive open(String location) throws IOException {
        return open(location, null);
    }

    /** Whether there is a key file that {@link #open} can read again, which a pipe is not. */
    public boolean canReread() {
        Path named = file.path();
        return named != null && Files.isRegularFile(named);
    }

    /** @param configured the key file of a server's configuration, which applies if no other one is given */
    Archive open(String location, @Nullable Path configured) throws IOException {
        Path named = file.path();
        Path chosen = named == null ? configured : named;
        ArchiveKeys keys = chosen == null ? ArchiveKeys.NONE : KeyFile.read(chosen);
        return Archive.open(location, allowsPlain ? keys.allowingPlain() : keys);
    }
}
