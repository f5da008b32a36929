package io.cairn.server;

import io.cairn.engine.rows.StorageException;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The command line entry point of the server.
 *
 * <p>The exit status is 0 only after a clean shutdown that SHUTDOWN, SIGTERM or SIGINT requested. It is 1 if startup or shutdown
 * fails, if SIGINT arrives during shutdown, and if a thread dies that clients depend on. SIGHUP reopens the log file and does not stop
 * the server, because it is also sent when a terminal closes.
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
                   cairn-server                         listens on port 6379, keeps its data in the current directory
                   cairn-server cairn.conf --port 7777  with a file, and a directive that overrides it
                   cairn-server --dir /data --appendfsync always
                   cairn-server --engine memory --wal no

            The directives are those of redis.conf, and some more: see conf/cairn.conf.""";

    /** Stands for an argument that the launcher has hidden from lists of processes, and what begins each of those in the environment. */
    private static final String HIDDEN = "(hidden)";

    private static final String SECRET = "\n\u001F";

    private Main() {}

    /** Starts the server; {@code --version} and {@code --help} print and return. */
    public static void main(String[] given) {
        String[] args = withSecrets(given, System.getenv("CAIRN_SECRETS"));
        if (System.getProperty("io.netty.noUnsafe") == null) {
            // From Java 25 on it is true by itself, and scripts cannot be bounded well then.
            System.setProperty("io.netty.noUnsafe", "false");
        }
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
            if (Supervision.leaves(configuration, args)) {
                return;
            }
        } catch (ConfigException | IOException e) {
            System.err.println("Cairn could not start: " + reason(e));
            System.exit(1);
        }
        try {
            start(configuration);
        } catch (IOException | ConfigException | StorageException | InvalidPathException e) {
            Logger log = LoggerFactory.getLogger(Main.class);
            log.error("Cairn could not start: {}", reason(e));
            log.debug("where that was found", e);
            tellWhoStarts(configuration, e);
            System.exit(1);
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(Main.class).error("Cairn could not start", e);
            tellWhoStarts(configuration, e);
            System.exit(1);
        }
    }

    /** Says it on the terminal, or in systemd's journal, too, where the log goes to a file. */
    private static void tellWhoStarts(Configuration configuration, Exception e) {
        if (!configuration.text(Directives.LOGFILE).isEmpty()) {
            System.err.println("Cairn could not start: " + reason(e));
        }
    }

    /** The arguments with {@code secrets} in their places. */
    static String[] withSecrets(String[] given, @Nullable String secrets) {
        String[] args = given.clone();
        String[] hidden = secrets == null ? new String[0] : secrets.split(SECRET, -1);
        int next = 1; // behind the first beginning
        for (int i = 0; i < args.length && next < hidden.length; i++) {
            if (args[i].equals(HIDDEN)) {
                args[i] = hidden[next++];
            }
        }
        return args;
    }

    /** Why it could not start, and what to do, in one line. */
    public static String reason(Exception e) {
        if (e instanceof AccessDeniedException denied) {
            return "permission denied for " + denied.getFile() + ": let user " + System.getProperty("user.name")
                    + " read and write it, or choose another place";
        }
        if (e instanceof FileAlreadyExistsException file) {
            return file.getFile() + " is no folder: choose another place";
        }
        if (e instanceof InvalidPathException path) {
            return "the name '" + path.getInput()
                    + "' cannot be written in the encoding of the locale: set LC_ALL=C.UTF-8";
        }
        if (e instanceof NoSuchFileException missing) {
            return missing.getFile() + " is missing: create it, or choose another place";
        }
        String message = String.valueOf(e.getMessage());
        return message.endsWith("No space left on device") ? message + ": make room on the disk of the data" : message;
    }

    /** Without the thread clients might wait for ever; what was acknowledged is there after a restart. */
    private static void ended(Thread thread, Throwable cause) {
        try {
            LoggerFactory.getLogger(Main.class)
                    .error("a thread failed, Cairn ends with it thread={}", thread.getName(), cause);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }

    /** Starts a server that ends the process when it ends. */
    static Server start(Configuration configuration) throws IOException {
        Runnable reopen = Logging.follow(configuration);
        Logger log = LoggerFactory.getLogger(Main.class);
        configuration.warnings().forEach(log::warn);
        Thread.setDefaultUncaughtExceptionHandler(Main::ended);
        Signals.on("HUP", reopen);
        log.info(
                "Cairn starts version={} pid={} java={} engine={} dir={}",
                Version.text(),
                ProcessHandle.current().pid(),
                Runtime.version(),
                configuration.text(Directives.ENGINE),
                Path.of(configuration.text(Directives.DIR)).toAbsolutePath().normalize());
        Server server = Server.start(configuration, (save, force) -> exit());
        Path pidFile = configuration.text(Directives.PIDFILE).isEmpty()
                ? null
                : writePid(configuration.path(Directives.PIDFILE));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> end(server, pidFile), "shutdown"));
        AtomicBoolean isEnding = new AtomicBoolean();
        Signals.on("TERM", () -> endAtSignal(server, isEnding));
        Signals.on("INT", () -> {
            if (isEnding.get()) {
                Runtime.getRuntime().halt(1); // an operator who insists does not wait
            }
            endAtSignal(server, isEnding);
        });
        log.info(
                "ready to accept connections port={} offset={}",
                server.port(),
                server.engine().offset());
        Supervision.ready(configuration);
        server.prepareScripts();
        return server;
    }

    /** The JVM ends for good once it has begun to, and SHUTDOWN ABORT must be able to prevent that: so replicas are waited for before. */
    private static void endAtSignal(Server server, AtomicBoolean isEnding) {
        isEnding.set(true);
        if (server.awaitReplicas()) {
            System.exit(0);
        }
        isEnding.set(false);
        LoggerFactory.getLogger(Main.class).info("SHUTDOWN ABORT: the server goes on");
    }

    /** Ends the process from a thread of its own: the one that asked may be one that the end waits for. */
    private static void exit() {
        new Thread(() -> System.exit(0), "exit").start();
    }

    /** The shutdown hook. Unless it fails, the process keeps the exit status that was passed to {@link System#exit}. */
    private static void end(Server server, @Nullable Path pidFile) {
        Signals.on("INT", () -> Runtime.getRuntime().halt(1)); // the same after SHUTDOWN
        try {
            server.awaitReplicas();
            server.close();
            if (pidFile != null) {
                Files.deleteIfExists(pidFile);
            }
            if (server.finalSaveFailed()) {
                Runtime.getRuntime().halt(1);
            }
        } catch (IOException | RuntimeException e) {
            LoggerFactory.getLogger(Main.class).error("Cairn did not end cleanly", e);
            Runtime.getRuntime().halt(1);
        }
    }

    /** Writes the process id; a server without that file serves, too. */
    private static @Nullable Path writePid(Path path) {
        try {
            Path folder = path.getParent();
            if (folder != null) {
                Files.createDirectories(folder);
            }
            return Files.writeString(path, ProcessHandle.current().pid() + "\n", StandardCharsets.US_ASCII);
        } catch (IOException e) {
            LoggerFactory.getLogger(Main.class).warn("no pidfile: {}", reason(e));
            return null;
        }
    }
}
