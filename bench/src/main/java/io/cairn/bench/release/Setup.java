package io.cairn.bench.release;

import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The machine and the versions with which a step was measured.
 *
 * <p><i>Immutable.</i>
 */
record Setup(String machine, Map<String, String> versions) {
    /** The key of Cairn's own version. */
    static final String CAIRN = "Cairn";

    Setup {
        Objects.requireNonNull(machine);
        Objects.requireNonNull(versions);
    }

    /** Asks the programs for their versions, which also builds the server and downloads the peers if necessary. */
    static Setup current() throws IOException, InterruptedException {
        Map<String, String> versions = new LinkedHashMap<>();
        Path cairn = Scratch.root().resolve("bin/cairn-server");
        versions.put(CAIRN, cairnVersion(Scratch.root()));
        versions.put("Java", version(cairn, " java="));
        versions.put("Redis", version(Program.peer("redis-8.6"), "server v="));
        versions.put("Valkey", version(Program.peer("valkey-9.1"), "server v="));
        versions.put("Kvrocks", version(Program.peer("kvrocks-2.14"), "version "));
        versions.put("redis-benchmark", version("redis-benchmark", "benchmark "));
        return new Setup(Machine.hardware(), versions);
    }

    static String cairnVersion(Path checkout) throws IOException, InterruptedException {
        return version(checkout.resolve("bin/cairn-server"), "server v=");
    }

    private static String version(Object program, String prefix) throws IOException, InterruptedException {
        String output = Program.run(program, "--version").orThrow();
        Matcher version = Pattern.compile(prefix + "(\\S+)").matcher(output);
        if (!version.find()) {
            throw new IOException(program + " printed no version: " + output);
        }
        return version.group(1);
    }

    String describe() {
        return versions.entrySet().stream()
                .map(version -> version.getKey() + " " + version.getValue())
                .collect(Collectors.joining(", ", "", ", on " + machine));
    }
}
