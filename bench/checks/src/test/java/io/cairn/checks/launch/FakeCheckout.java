package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A checkout that has the real {@code bin/cairn-test}, and stubs for Maven, the JDK and all other programs. */
final class FakeCheckout {
    /** The script finds all these on the path, and so never tries to install one. */
    private static final String PROGRAMS = "redis-cli redis-server redis-sentinel openssl shellcheck ip nft cc"
            + " locale-gen chromium npm sidekiq celery";

    /** Records the call and runs the stub of its goal, which can call {@code report CLASS SECONDS [failure]}. */
    private static final String MAVEN = """
            report() {
                mkdir -p app/target/failsafe-reports
                printf '<testsuite name="%s" time="%s">\\n  <testcase name="test" classname="%s">\\n    <%s/>\\n' \\
                    "$1" "$2" "$1" "${3:-system-out}" >"app/target/failsafe-reports/TEST-$1.xml"
            }
            for goal; do :; done
            case $goal in
                -v) echo 'Apache Maven 3.10.0' ;;
                spotless:check | test-compile | verify) echo "$*" >>calls && . "./goals/$goal" ;;
            esac
            """;

    private final Path root;

    FakeCheckout(Path root) throws IOException {
        this.root = root;
        Files.createDirectory(root.resolve("bin"));
        try (Stream<Path> scripts = Files.list(Path.of(System.getProperty("cairn.root"), "bin"))) {
            for (Path script : scripts.toList()) {
                String name = script.getFileName().toString();
                if (name.startsWith(".") || name.equals("cairn-test")) {
                    Files.copy(script, root.resolve("bin").resolve(name));
                }
            }
        }
        for (String program : PROGRAMS.split(" ")) {
            stub("path/" + program, "true");
        }
        for (String script :
                List.of("bin/cairn-peers", "bin/cairn-manual", ".ci/eslint/run", "jdk/bin/java", "jdk/bin/javac")) {
            stub(script, "true");
        }
        stub("path/node", "echo v26.0.0");
        stub("path/apt-get", "false");
        stub("path/mvn", MAVEN);
        write(".ci/test-times", "# A comment.\n");
        write("jdk/release", "JAVA_VERSION=\"25\"\n");
        write("server/frameworks/node/package.json", "");
        write("app/src/main/java/io/cairn/Server.java", "class Server {}");
        goal("spotless:check", "true");
        goal("test-compile", "true");
        goal("verify", "report io.cairn.SomeIT 1");
    }

    /** Sets the shell commands that Maven runs for a goal. */
    void goal(String goal, String commands) throws IOException {
        write("goals/" + goal, commands + "\n");
    }

    void write(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    String read(String name) throws IOException {
        return Files.readString(root.resolve(name));
    }

    /** The arguments of each call of Maven with this goal in the last run. */
    List<String> calls(String goal) throws IOException {
        return read("calls").lines().filter(call -> call.endsWith(" " + goal)).toList();
    }

    Process start(String... arguments) throws IOException {
        write("calls", "");
        List<String> command = new ArrayList<>(List.of("bash", "bin/cairn-test"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("output").toFile());
        builder.environment().put("PATH", root.resolve("path") + ":" + System.getenv("PATH"));
        builder.environment().put("CAIRN_JAVA_HOME", root.resolve("jdk").toString());
        return builder.start();
    }

    /** Runs the script, checks its exit status, and returns its output. */
    String run(int status, String... arguments) throws IOException, InterruptedException {
        Process process = start(arguments);
        try {
            int actual = process.waitFor();
            assertEquals(status, actual, read("output"));
            return read("output");
        } finally {
            process.destroy();
        }
    }

    private void stub(String name, String commands) throws IOException {
        write(name, "#!/bin/sh\n" + commands + "\n");
        assertTrue(root.resolve(name).toFile().setExecutable(true));
    }
}
