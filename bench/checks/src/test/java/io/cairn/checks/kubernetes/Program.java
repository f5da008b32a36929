package io.cairn.checks.kubernetes;

import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A process and the file that receives its output. */
record Program(Process process, Path log) {
    static Program start(ProcessBuilder builder, Path log) throws IOException {
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        process.getOutputStream().close();
        return new Program(process, log);
    }

    boolean isAlive() {
        return process.isAlive();
    }

    int awaitExit() throws IOException {
        Await.await(() -> "the exit of " + this, () -> !process.isAlive());
        return process.exitValue();
    }

    void kill() {
        List<ProcessHandle> children = process.descendants().toList();
        Processes.kill(process);
        children.forEach(ProcessHandle::destroyForcibly);
    }

    /** The name of the file and the end of the output. */
    @Override
    public String toString() {
        try {
            String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
            return log + ":\n" + output.substring(Math.max(0, output.length() - 1_500));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
