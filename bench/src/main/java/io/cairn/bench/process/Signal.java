package io.cairn.bench.process;

import java.io.IOException;

/**
 * The signals that Java has no API for.
 *
 * <p><i>Immutable.</i>
 */
public enum Signal {
    STOP("-STOP"),
    CONTINUE("-CONT");

    private final String option;

    Signal(String option) {
        this.option = option;
    }

    /** Sends the signal to a running server. */
    public void send(ServerProcess server) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", option, Long.toString(server.pid()))
                .inheritIO()
                .start();
        int status = kill.waitFor();
        if (status != 0) {
            throw new IOException("kill " + option + " of " + server.name() + " exited with status " + status);
        }
    }
}
