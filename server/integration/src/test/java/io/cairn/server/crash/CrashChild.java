package io.cairn.server.crash;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.Server;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The process of a {@link ServerChild}: a server that halts at the step named by the property {@code crash.step}, on
 * the occurrence given by {@code crash.passage}. With {@code crash.way}, the thread instead hangs or fails at that
 * step. A server with {@link SlowReads#TINY_CACHES} also has slow reads.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CrashChild {
    /** Exit status of a process that ended at its step. */
    static final int HALTED = 42;

    /** What happens at the step. */
    enum Way {
        HALT,
        STALL,
        FAIL
    }

    private CrashChild() {}

    public static void main(String[] args) {
        PrintStream out = System.out;
        System.setOut(System.err); // where the log messages go: the pipe is for the port
        try {
            Configuration configuration = new Configuration();
            ConfigFile.load(configuration, args);
            if (List.of(args).containsAll(SlowReads.TINY_CACHES)) {
                var unused = new SlowReads(Long.getLong("crash.passage", 0));
            }
            Server server = Server.start(configuration, (save, force) -> exit(), observer());
            Runtime.getRuntime().addShutdownHook(new Thread(() -> close(server)));
            out.println(server.port());
            out.flush();
        } catch (IOException | RuntimeException e) {
            LoggerFactory.getLogger(CrashChild.class).error("server did not start", e);
            System.exit(1);
        }
    }

    private static void exit() {
        new Thread(() -> System.exit(0), "exit").start();
    }

    private static void close(Server server) {
        try {
            server.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(CrashChild.class).error("server did not end cleanly", e);
        }
    }

    private static void standStill() {
        while (true) {
            LockSupport.park();
        }
    }

    private static StepObserver observer() {
        @Nullable String name = System.getProperty("crash.step");
        if (name == null) {
            return StepObserver.NONE;
        }
        Step last = Step.valueOf(name);
        Way way = Way.valueOf(System.getProperty("crash.way"));
        AtomicLong left = new AtomicLong(Long.getLong("crash.passage", 1));
        return step -> {
            if (step == Step.BEFORE_IMMEDIATE_APPLY && last == Step.BEFORE_APPLY) {
                throw WouldBlockException.INSTANCE; // only the applier thread reaches that step
            }
            if (step == last && left.decrementAndGet() == 0) {
                switch (way) {
                    case HALT -> Runtime.getRuntime().halt(HALTED);
                    case STALL -> standStill();
                    case FAIL -> throw new StorageException("a call that fails, for the test");
                }
            }
        };
    }
}
