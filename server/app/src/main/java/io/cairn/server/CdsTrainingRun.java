package io.cairn.server;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * The training run for class data sharing (CDS): starts a server, runs a few commands, restarts a replica and shuts
 * down. The launcher ({@code ClassArchive}) runs it once to create an archive of the classes that a server loads.
 *
 * <p>The commands are sent over a socket, so that the archive includes the networking classes. The system assigns the
 * port to this server, so the commands cannot reach any other.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CdsTrainingRun {
    private static final String WRITES = """
            SET a 1
            INCR a
            EXPIRE a 100
            HSET h f v
            LPUSH l e
            SADD s m
            ZADD z 1 m
            XADD x MAXLEN 2 * f v
            """;

    /** Enough repetitions of the writes for a backlog that the applier thread gets, rather than the link. */
    private static final int MISSED_REPETITIONS = 100;

    private CdsTrainingRun() {}

    /** Runs with the data in {@code args[0]}, an empty directory. */
    public static void main(String[] args) throws IOException {
        Server server = Main.start(configuration(Path.of(args[0], "primary")));
        Path replica = Path.of(args[0], "replica");
        send(server, WRITES + "QUIT\n");
        runReplica(server, replica);
        send(server, WRITES.repeat(MISSED_REPETITIONS) + "QUIT\n");
        runReplica(server, replica);
        send(server, String.format(Locale.ROOT, """
                GET a
                EVAL "return redis.call('get', KEYS[1])" 1 a
                MIGRATE 127.0.0.1 %d a 1 5000
                DEL a h l s z
                INFO
                SHUTDOWN NOSAVE NOW
                """, server.port()));
    }

    /** Runs a replica until it is in sync. If it takes too long, the archive only lacks some classes. */
    private static void runReplica(Server primary, Path directory) throws IOException {
        Configuration configuration =
                configuration(directory, "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
        try (Server replica = Server.start(configuration, (save, force) -> {})) {
            send(primary, "INCR a\nWAIT 1 15000\nQUIT\n");
            send(replica, "PING\nGET a\nINFO\nQUIT\n");
        }
    }

    private static Configuration configuration(Path directory, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", "0", "--save", ""));
        Collections.addAll(
                arguments, "--dir", Files.createDirectories(directory).toString());
        Collections.addAll(arguments, more);
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, arguments.toArray(String[]::new));
        return configuration;
    }

    /** Sends commands, the last of which must close the connection. */
    private static void send(Server server, String commands) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            client.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
            client.getInputStream().readAllBytes();
        }
    }
}
