package io.cairn.bench.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of a program that has run to completion.
 *
 * <p><i>Immutable.</i>
 *
 * @param output its standard output and standard error
 */
public record Program(List<String> command, int status, String output) {
    /** Runs a program and waits until it exits. */
    public static Program run(Object... arguments) throws IOException, InterruptedException {
        List<String> command = Stream.of(arguments).map(String::valueOf).toList();
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Program(command, process.waitFor(), output.strip());
    }

    /** Returns the executable of a program that {@code bin/cairn-peers} pins, after downloading it if necessary. */
    public static String peer(String name) throws IOException, InterruptedException {
        return run(Scratch.root().resolve("bin/cairn-peers"), name).orThrow();
    }

    /** Returns the output, or throws if the exit status is not 0. */
    public String orThrow() throws IOException {
        if (status != 0) {
            throw new IOException(String.join(" ", command) + " exited with status " + status + ": " + output);
        }
        return output;
    }
}
