package io.cairn.testing.nodes;

import io.cairn.server.Main;
import io.cairn.testing.InstalledProgram;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What a {@link Node} runs.
 *
 * <p><i>Immutable.</i>
 *
 * @param command the start of the command line, which is empty for a server in the test's process
 * @param defaults directives that the test can override
 * @param options further options of the JVM
 */
public record Program(Kind kind, List<String> command, List<String> defaults, List<String> options) {
    private static final List<String> CAIRN_DEFAULTS =
            List.of("--io-threads", "2", "--min-free-disk-bytes", "0", "--enable-debug-command", "yes");

    /** A process of this build. */
    public static final Program CAIRN = main(Main.class);

    /** A server in the test's process, for access to its internals. Its log is the output of the test. */
    public static final Program IN_PROCESS = new Program(Kind.CAIRN, List.of(), List.of());

    /** The implementations, which differ in their directives. */
    public enum Kind {
        CAIRN,
        PEER,
        SENTINEL
    }

    public Program(Kind kind, List<String> command, List<String> defaults) {
        this(kind, command, defaults, List.of());
    }

    /** Returns this program with other options of the JVM. */
    public Program withOptions(String... other) {
        return new Program(kind, command, defaults, List.of(other));
    }

    /** A class of the tests that starts a server with its arguments. */
    public static Program main(Class<?> mainClass) {
        return new Program(Kind.CAIRN, List.of(mainClass.getName()), CAIRN_DEFAULTS);
    }

    /** The executable jar of another release. */
    public static Program jar(Path jar) {
        return new Program(Kind.CAIRN, List.of("-jar", jar.toAbsolutePath().toString()), CAIRN_DEFAULTS);
    }

    /** Redis or Valkey, which keeps its data across restarts. The test is skipped if the program is missing. */
    public static Program peer(PeerServer server) throws IOException {
        return new Program(
                Kind.PEER,
                List.of(InstalledProgram.require(server.program())),
                List.of("--save", "", "--appendonly", "yes", "--repl-diskless-sync-delay", "0"));
    }

    /** A Sentinel that monitors nothing yet. */
    public static Program sentinel(PeerServer server) throws IOException {
        return new Program(Kind.SENTINEL, peer(server).command(), List.of());
    }

    /** Returns the complete command line. */
    List<String> commandLine(List<String> arguments) {
        List<String> flags = new ArrayList<>(options);
        flags.add("-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"));
        List<String> line = new ArrayList<>();
        if (kind == Kind.CAIRN && command.size() == 1) {
            return JavaCommand.of(flags, command.get(0), arguments);
        } else if (kind == Kind.CAIRN) {
            line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            line.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"));
            line.addAll(flags);
        }
        line.addAll(command);
        line.addAll(arguments);
        if (kind == Kind.SENTINEL) {
            line.add("--sentinel");
        }
        return line;
    }
}
