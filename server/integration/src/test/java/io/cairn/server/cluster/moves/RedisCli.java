package io.cairn.server.cluster.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.InstalledProgram;
import io.cairn.testing.nodes.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs {@code redis-cli --cluster} on a cluster, and keeps its files in a directory. */
record RedisCli(Cluster cluster, Path directory) {
    private static final int ATTEMPTS = 10;

    /** Runs a subcommand. The tool fails while the nodes disagree about the slots, and is then run again. */
    void run(String subcommand, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(InstalledProgram.require("redis-cli"), "--cluster", subcommand));
        command.add(cluster.node(0).address());
        command.addAll(List.of(options));
        Path output = directory.resolve("output");
        Path answers = Files.writeString(directory.resolve("answers"), "yes\nyes\nyes\n"); // fix asks
        int status = 1;
        for (int attempt = 0; status != 0 && attempt < ATTEMPTS; attempt++) {
            TimeUnit.MILLISECONDS.sleep(attempt * 500L);
            status = new ProcessBuilder(command)
                    .redirectInput(answers.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start()
                    .waitFor();
        }
        assertEquals(0, status, String.join(" ", command) + "\n" + Files.readString(output));
    }

    /** Moves the first slots of one node to another. */
    void reshard(int from, int to, int slots) throws IOException, InterruptedException {
        List<String> options = new ArrayList<>(List.of("--cluster-from", cluster.id(from)));
        options.addAll(List.of("--cluster-to", cluster.id(to), "--cluster-slots", "" + slots, "--cluster-yes"));
        run("reshard", options.toArray(String[]::new));
    }
}
