package io.cairn.server;

import io.cairn.engine.rows.StorageException;
import io.cairn.platform.SystemError;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.threads.Threads;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.launch.Secrets;
import io.cairn.server.logging.Logging;
import io.cairn.server.logging.Printable;
import io.cairn.server.logging.ProcessOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The command line entry point of the server.
 *
 * <p>The exit status is 0 only after a clean shutdown that SHUTDOWN, SIGTERM or SIGINT requested. It is 1 if startup or
 * shutdown fails, if SIGINT arrives during shutdown, and if a thread dies that clients depend on. SIGHUP reopens the
 * log file and does not stop the server, because it is also sent when a terminal closes.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class Main {
    private static final String USAGE = """
            Usage: cairn-server [/path/to/cairn.conf] [--directive value ...]
                   cairn-server - [--directive value ...]      reads the file from standard input
                   cairn-server -v | --version
                   cairn-server -h | --help

            Examples:
                   cairn-server --bind 127.0.0.1        listens on port 6379, keeps its data in the current directory
                   cairn-server cairn.conf --port 7777  with a file, and a directive that overrides it
                   cairn-server --bind 127.0.0.1 --dir /data --appendfsync always
                   cairn-server --bind 127.0.0.1 --engine memory --wal no

            The directives are those of redis.conf, and some more: see conf/cairn.conf.""";

    private Main() {}

    /** Runs {@link #serve} with the arguments that the launcher was given. */
    public static void main(String[] args) {
        serve(Secrets.restore(args));
    }

    /** Starts the server; {@code --version} and {@code --help} print and return. */
    public static void serve(String... args) {
        setSystemProperties();
        if (args.length == 1 && (args[0].equals("--version") || args[0].equals("-v"))) {
            System.out.println("Cairn server v=" + Version.text() + " java=" + Runtime.version());
            return;
        }
        if (args.length == 1 && (args[0].equals("--help") || args[0].equals("-h"))) {
            System.out.println(USAGE);
            return;
        }
        Configuration configuration = new Configuration();
        try {
            ConfigFile.load(configuration, args);
            if (Supervision.daemonize(configuration, args)) {
                return;
            }
        } catch (ConfigException | IOException e) {
            System.err.println("Cairn could not start: " + Printable.of(reason(e)));
            System.exit(1);
        }
        try {
            start(configuration);
        } catch (IOException | ConfigException | StorageException | InvalidPathException e) {
            ProcessOutput.prepareExit();
            Logger log = LoggerFactory.getLogger(Main.class);
            log.error("Cairn could not start: {}", reason(e));
            log.debug("stack trace of the startup failure", e);
            reportOnStderr(configuration, e);
            System.exit(1);
        } catch (RuntimeException e) {
            ProcessOutput.prepareExit();
            LoggerFactory.getLogger(Main.class).error("Cairn could not start", e);
            reportOnStderr(configuration, e);
            System.exit(1);
        }
    }

    /** These affect the whole JVM, so an embedded server does without them. */
    static void setSystemProperties() {
        Properties properties = System.getProperties();
        // Netty would search the network interfaces for these parts of its channel IDs, which the server does not use.
        properties.putIfAbsent("io.netty.machineId", "00:00:00:00:00:01");
        properties.putIfAbsent("io.netty.processId", "1");
        // The JDK aborts a handshake whose server name has an underscore or a trailing dot. The server has no use for
        // the name.
        properties.putIfAbsent("jdk.tls.server.disableExtensions", "server_name");
        // As with OpenSSL and BoringSSL, a client cannot make the server repeat the handshake.
        properties.putIfAbsent("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    }

    /** If the log goes to a file, also reports the failure on standard error, for the terminal or systemd's journal. */
    private static void reportOnStderr(Configuration configuration, Exception e) {
        if (!configuration.text(Directives.LOGFILE).isEmpty()) {
            System.err.println("Cairn could not start: " + Printable.of(reason(e)));
        }
    }

    /** Formats the cause of a failure and its remedy as one line. */
    public static String reason(Exception e) {
        if (e instanceof AccessDeniedException denied) {
            return "permission denied for " + denied.getFile() + ": let user " + System.getProperty("user.name")
                    + " read and write it, or choose another path";
        }
        if (e instanceof FileAlreadyExistsException file) {
            return file.getFile() + " is not a directory: choose another path";
        }
        if (e instanceof InvalidPathException path) {
            return "the name '" + path.getInput()
                    + "' cannot be written in the encoding of the locale: set LC_ALL=C.UTF-8";
        }
        if (e instanceof NoSuchFileException missing) {
            return missing.getFile() + " is missing: create it, or choose another path";
        }
        String message = String.valueOf(e.getMessage());
        // A message that continues after the text of the error already has a remedy.
        return SystemError.NO_SPACE.endsMessageOf(e)
                ? message + ": free up space on the disk of the data directory"
                : message;
    }

    /**
     * Halts the process, because clients might wait forever for the dead thread. Acknowledged writes survive the
     * restart.
     */
    private static void onUncaughtException(Thread thread, Throwable cause) {
        ProcessOutput.halt("exiting because a thread failed thread=" + thread.getName(), cause);
    }

    /** Starts a server whose shutdown exits the process. */
    static Server start(Configuration configuration) throws IOException {
        Runnable reopen = Logging.follow(configuration);
        System.setErr(ProcessOutput.startQueues(System.err)); // the JDK and libraries write warnings to it
        Runtime.getRuntime().addShutdownHook(Threads.create("shutdown-log", ProcessOutput::flush));
        Logger log = LoggerFactory.getLogger(Main.class);
        configuration.warnings().forEach(log::warn);
        new EngineSettings(configuration).warnings().forEach(log::warn);
        Thread.setDefaultUncaughtExceptionHandler(Main::onUncaughtException);
        Signals.on("HUP", reopen);
        log.info(
                "starting Cairn version={} pid={} java={} engine={} dir={}",
                Version.text(),
                ProcessHandle.current().pid(),
                Runtime.version(),
                configuration.text(Directives.ENGINE),
                Path.of(configuration.text(Directives.DIR)).toAbsolutePath().normalize());
        Server server = Server.start(configuration, (save, force) -> exit());
        Path pidFile = configuration.text(Directives.PIDFILE).isEmpty()
                ? null
                : writePid(configuration.path(Directives.PIDFILE));
        Runtime.getRuntime().addShutdownHook(Threads.create("shutdown", () -> shutDown(server, pidFile)));
        AtomicBoolean isShuttingDown = new AtomicBoolean();
        Signals.on("TERM", () -> onSignal(server, isShuttingDown));
        Signals.on("INT", () -> {
            if (isShuttingDown.get()) {
                Runtime.getRuntime().halt(1); // a second SIGINT exits immediately
            }
            onSignal(server, isShuttingDown);
        });
        log.info(
                "ready to accept connections port={} offset={}",
                server.port(),
                server.engine().offset());
        Supervision.ready(configuration);
        server.prepareScripts();
        return server;
    }

    /**
     * Waits for the replicas before calling {@link System#exit}, because SHUTDOWN ABORT cannot cancel the shutdown of
     * the JVM.
     */
    private static void onSignal(Server server, AtomicBoolean isShuttingDown) {
        isShuttingDown.set(true);
        if (server.awaitReplicas()) {
            System.exit(0);
        }
        isShuttingDown.set(false);
        LoggerFactory.getLogger(Main.class).info("SHUTDOWN ABORT: shutdown cancelled");
    }

    /** Exits from a new thread, because the shutdown may wait for the calling thread. */
    private static void exit() {
        Threads.create("exit", () -> System.exit(0)).start();
    }

    /** The shutdown hook. Unless it fails, the process keeps the exit status that was passed to {@link System#exit}. */
    private static void shutDown(Server server, @Nullable Path pidFile) {
        Signals.on("INT", () -> Runtime.getRuntime().halt(1)); // also after SHUTDOWN
        try {
            server.awaitReplicas();
            ProcessOutput.prepareExit();
            server.close();
            if (pidFile != null) {
                Files.deleteIfExists(pidFile);
            }
            ProcessOutput.flush(); // the other hook may have ended before the last lines
            if (server.finalSaveFailed()) {
                Runtime.getRuntime().halt(1);
            }
        } catch (IOException | RuntimeException e) {
            ProcessOutput.halt("Cairn did not shut down cleanly", e);
        }
    }

    /** Writes the pidfile. A failure is only logged, because the server works without it. */
    private static @Nullable Path writePid(Path path) {
        try {
            Path directory = path.getParent();
            if (directory != null) {
                LocalFiles.createDirectories(directory);
            }
            return Files.writeString(path, ProcessHandle.current().pid() + "\n", StandardCharsets.US_ASCII);
        } catch (IOException e) {
            LoggerFactory.getLogger(Main.class).warn("could not write the pidfile: {}", reason(e));
            return null;
        }
    }
}
