package io.cairn.server.persistence;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.types.spi.ValueCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes command files, which may only update keys, from the files that are known to define whole keys: dump files,
 * append-only files and exports.
 *
 * <p><i>Immutable.</i>
 */
public final class CommandFiles {
    private CommandFiles() {}

    /** Returns the first of the paths of a load that is a command file, or null. */
    public static @Nullable Path first(List<Path> paths) throws IOException {
        boolean hasBase = name(paths.getFirst()).contains(".base.");
        for (Path path : paths) {
            DataFiles data = DataFiles.given(path);
            Path file = data.named();
            boolean isListed = !data.files().equals(List.of(file));
            if (!isListed && !new DumpReader(file).isDump() && !definesWholeKeys(file, hasBase)) {
                return path;
            }
        }
        return null;
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    /** @param hasBase whether the load begins with the base file of a multi-part AOF */
    private static boolean definesWholeKeys(Path file, boolean hasBase) throws IOException {
        FileKind kind = FileKind.of(file);
        if (kind.form() != FileKind.Form.PROTOCOL) {
            return false;
        }
        try (CommandReader commands = kind.open(file, 0)) {
            byte[][] first = commands.next();
            if (first == null || !List.of("SELECT", "FUNCTION").contains(command(first))) {
                return false;
            }
            // An AOF without a preamble has no mark besides its name, and an incremental one has only updates.
            return (name(file).contains(".aof") && (hasBase || !name(file).contains(".incr."))) || isExport(commands);
        } catch (ProtocolException e) {
            return false; // The replay reports the position of the error.
        }
    }

    /** An export restores each key, or assembles it under a temporary name, renames it and sets its expiry time. */
    private static boolean isExport(CommandReader commands) throws IOException {
        byte[] renamed = null;
        for (byte[][] args = commands.next(); args != null; args = commands.next()) {
            String command = command(args);
            boolean isExported = command.equals("SELECT")
                    || command.equals("RESTORE")
                    || (command.equals("PEXPIREAT") && args.length > 1 && Arrays.equals(args[1], renamed))
                    || Arrays.stream(args).limit(3).anyMatch(ValueCommands::isTemporaryName);
            if (!isExported) {
                return false;
            }
            renamed = command.equals("RENAME") ? args[args.length - 1] : null;
        }
        return true;
    }

    private static String command(byte[][] args) {
        return ByteText.of(args[0]).toUpperCase(Locale.ROOT);
    }
}
