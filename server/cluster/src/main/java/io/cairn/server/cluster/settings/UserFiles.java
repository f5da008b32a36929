package io.cairn.server.cluster.settings;

import io.cairn.server.config.ConfigLine;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.UserLine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Notices a change of the files that define this node's users, at a small fraction of the cost of parsing them.
 *
 * <p><i>Guarded by the owner of the {@link SharedSettings}.</i>
 */
final class UserFiles {
    private static final long UNREADABLE = -1;

    private final List<Path> paths = new ArrayList<>();
    private List<Long> checksums = List.of();

    UserFiles(Configuration configuration) {
        Stream.ofNullable(configuration.file()).forEach(paths::add);
        if (!configuration.text(Directives.ACLFILE).isEmpty()) {
            paths.add(configuration.path(Directives.ACLFILE));
        }
        Stream.concat(
                        configuration.userLines().stream().map(UserLine::source),
                        Stream.ofNullable(configuration.origin(Directives.REQUIREPASS))
                                .map(ConfigLine::source))
                .distinct()
                .filter(source -> !configuration.isMainFile(source) && PasswordSource.isFile(source))
                .forEach(source -> paths.add(Path.of(source)));
    }

    /** Whether a file differs from the last call, or this is the first one and there are files. */
    boolean haveChanged() {
        List<Long> before = checksums;
        checksums = paths.stream().map(UserFiles::checksum).toList();
        return !checksums.equals(before);
    }

    private static long checksum(Path path) {
        if (!Files.isRegularFile(path)) {
            return UNREADABLE; // a pipe would block
        }
        CRC32C checksum = new CRC32C();
        try (InputStream in = Files.newInputStream(path)) {
            in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
            return checksum.getValue();
        } catch (IOException e) {
            return UNREADABLE; // this counts as a change, and the attempt to parse the file reports the error
        }
    }
}
