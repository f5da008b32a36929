package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Users;
import io.cairn.server.config.ConfigLine;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.UserLine;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds out whether a new password can be saved, or whether the next start would take the old one from the arguments.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PasswordSource {
    private PasswordSource() {}

    /** The user as which this node logs in to the others. */
    public static String replicationUser(Configuration configuration) {
        String name = configuration.text(Directives.MASTERUSER);
        return name.isEmpty() ? Users.DEFAULT : name;
    }

    /** Whether the command line, standard input or a pipe defines a user or one of its passwords. It accesses the disk. */
    public static boolean isArgument(Configuration configuration, String user) {
        List<Directive> directives = new ArrayList<>();
        if (user.equals(Users.DEFAULT)) {
            directives.addAll(List.of(Directives.REQUIREPASS, Directives.REQUIREPASS_HASHES));
        }
        if (user.equals(replicationUser(configuration))) {
            directives.add(Directives.MASTERAUTH);
        }
        String bytes = new String(user.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return Stream.concat(
                        directives.stream()
                                .flatMap(each -> Stream.ofNullable(configuration.origin(each)))
                                .map(ConfigLine::source),
                        configuration.userLines().stream()
                                .filter(line -> line.name().equals(bytes))
                                .map(UserLine::source))
                .anyMatch(source -> !isFile(source));
    }

    /** Whether the command line, standard input or a pipe sets a directive. It accesses the disk. */
    static boolean isArgument(Configuration configuration, Directive directive) {
        ConfigLine origin = configuration.origin(directive);
        return origin != null && !isFile(origin.source());
    }

    /** Whether an included file defines any user, {@code requirepass} or {@code masterauth}. It accesses the disk. */
    public static boolean hasIncludes(Configuration configuration) {
        return Stream.concat(
                        Stream.of(Directives.REQUIREPASS, Directives.MASTERAUTH)
                                .flatMap(each -> Stream.ofNullable(configuration.origin(each)))
                                .map(ConfigLine::source),
                        configuration.userLines().stream().map(UserLine::source))
                .anyMatch(source -> !configuration.isMainFile(source) && isFile(source));
    }

    static boolean isFile(String source) {
        Path path = Path.of(source);
        return path.isAbsolute() && Files.isRegularFile(path);
    }
}
