package io.cairn.server.failover;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.Server;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * A server process whose wall clock steps by the milliseconds on each line of its standard input.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class SteppedServer {
    private SteppedServer() {}

    /** Takes the arguments of a server, and runs until the standard input ends. */
    public static void main(String[] args) throws IOException {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args);
        TestClock clock = TestClock.running();
        Server.start(configuration, (save, force) -> {}, StepObserver.NONE, null, clock);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            clock.stepWall(Long.parseLong(line));
        }
        Runtime.getRuntime().halt(0);
    }
}
