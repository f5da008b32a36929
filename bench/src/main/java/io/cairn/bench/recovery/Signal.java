package io.cairn.bench.recovery;

import io.cairn.bench.process.ServerProcess;
import java.io.IOException;

/** The signals that Java has no API for. */
enum Signal {
    STOP("-STOP"),
    CONTINUE("-CONT");

    private final String option;

    Signal(String option) {
        this.option = option;
    }

    void send(ServerProcess server) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", option, Long.toString(server.pid()))
                .inheritIO()
                .start();
        int status = kill.waitFor();
        if (status != 0) {
            throw new IOException("kill " + option + " of " + server.name() + " exited with status " + status);
        }
    }
}
