package io.cairn.server.swarm;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Clock;
import io.cairn.server.Server;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/** The main class of a node that obeys its {@link Controls}. It also runs with the jar of release 1.4.0. */
public final class SwarmServer {
    static final String CONTROLS_PROPERTY = "cairn.swarm.controls";
    static final String INJECTED_FAILURE = "a failure of the applier, for the test";

    private record ShiftedClock(Controls controls) implements Clock {
        @Override
        public long wallMillis() {
            return SYSTEM.wallMillis() + controls.offsetMillis();
        }

        @Override
        public long wallMicros() {
            return SYSTEM.wallMicros() + 1000 * controls.offsetMillis();
        }

        @Override
        public long monotonicNanos() {
            return SYSTEM.monotonicNanos();
        }
    }

    private SwarmServer() {}

    public static void main(String[] args) {
        try {
            Controls controls = new Controls(Path.of(System.getProperty(CONTROLS_PROPERTY)));
            Configuration configuration = new Configuration();
            ConfigFile.load(configuration, args);
            Server server = Server.start(
                    configuration, (save, force) -> {}, step -> obey(controls, step), null, new ShiftedClock(controls));
            Runtime.getRuntime().addShutdownHook(new Thread(() -> close(server)));
        } catch (IOException | RuntimeException e) {
            fail("the server did not start", e);
        }
    }

    private static void obey(Controls controls, Step step) {
        if (step == Step.BEFORE_IMMEDIATE_APPLY && controls.gate() != Controls.Gate.OPEN) {
            throw WouldBlockException.INSTANCE; // leaves the record to the applier
        }
        while (step == Step.BEFORE_APPLY && controls.gate() == Controls.Gate.HELD) {
            LockSupport.parkNanos(5_000_000);
        }
        if (step == Step.BEFORE_APPLY && controls.gate() == Controls.Gate.FAILS) {
            throw new IllegalStateException(INJECTED_FAILURE);
        }
    }

    private static void close(Server server) {
        try {
            server.close();
            Runtime.getRuntime().halt(0);
        } catch (IOException | RuntimeException e) {
            fail("the server did not stop cleanly", e);
        }
    }

    private static void fail(String message, Exception cause) {
        LoggerFactory.getLogger(SwarmServer.class).error(message, cause);
        System.err.println(message + ": " + cause); // The log may be asynchronous.
        Runtime.getRuntime().halt(1);
    }
}
