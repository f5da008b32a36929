package io.cairn.server;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.launch.Secrets;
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
 * The training run for class data sharing (CDS). The launcher ({@code ClassArchive}) runs it once to create an archive of
 * the classes that a server loads, above all after a crash.
 *
 * <ol>
 *   <li>A primary starts for the first time, and a replica gets a full resync.
 *   <li>Both {@linkplain CrashImage crash}, with data in SST files, in the journal and only in the WAL.
 *   <li>The primary recovers, refills its cache, and serves keys that do not fit into it.
 *   <li>The replica recovers, and applies the writes that it has missed after a partial resync.
 *   <li>Both shut down.
 * </ol>
 *
 * <p>The commands are sent over a socket, so that the archive includes the networking classes. The system assigns the
 * ports to these servers, so the commands cannot reach any other. If a step takes too long, the archive only lacks some
 * classes.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CdsTrainingRun {
    /** In these commands, {@code #} stands for the number of a key and {@code $} for a value. */
    private static final String LOAD = """
            SET string:# $
            SET long:# $$$$$$$$$$$$
            HSET hash:# a $ b $ c $ d $ e $ f $ g $ h $ i $ j $
            XADD stream:# * f $$$$$$$$
            """;

    private static final String WRITES = """
            SET string:# $
            SET long:# $$$$$$$$$$$$
            SET session:# $ EX 1000
            INCR counter:#
            EXPIRE counter:# 1000
            HSET hash:# a $
            HINCRBY hash:# n 1
            XADD stream:# MAXLEN 2 * f $$$$$$$$
            LPUSH list:# e
            SADD set:# m
            ZADD zset:# 1 m
            """;

    private static final String READS = """
            GET string:#
            GET long:#
            HGET hash:# a
            HGETALL hash:#
            GET missing:#
            """;

    private static final String VALUE = "0123456789".repeat(10);
    private static final String ROW_CACHE = "1mb";

    /** These keys exceed the row cache. */
    private static final int KEYS = 400;

    /** The writes to these keys are a backlog that the applier thread gets, rather than the link. */
    private static final int MISSED_KEYS = 110;

    /** The replies for these keys fit into the buffers of the socket. */
    private static final int KEYS_PER_PIPELINE = 25;

    /** The journal gets a frame in this time. */
    private static final long JOURNAL_MILLIS = 300;

    private static final long POLL_MILLIS = 50;
    private static final int MAX_POLLS = 100;

    private CdsTrainingRun() {}

    /** Runs with the data in {@code args[0]}, an empty directory. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Main.setSystemProperties();
        String directory = Secrets.restore(args)[0];
        Path primaryData = Path.of(directory, "primary");
        Path replicaData = Path.of(directory, "replica");
        crash(primaryData, replicaData);

        Server primary = Main.start(configuration(primaryData));
        send(primary, READS, 0, KEYS_PER_PIPELINE);
        send(primary, WRITES, 0, MISSED_KEYS);
        try (Server replica = startReplica(primary, replicaData)) {
            awaitPointReader(primary);
            send(primary, READS, KEYS - 2 * KEYS_PER_PIPELINE, KEYS);
            awaitPointReader(replica);
            send(primary, WRITES, KEYS - KEYS_PER_PIPELINE, KEYS);
            awaitReplica(primary);
            send(replica, READS, MISSED_KEYS, MISSED_KEYS + KEYS_PER_PIPELINE);
        }
        send(primary, String.format(Locale.ROOT, """
                PING
                EVAL "return redis.call('get', KEYS[1])" 1 a
                MIGRATE 127.0.0.1 %d a 1 5000
                DEL a hash:0 list:0 set:0 zset:0
                SHUTDOWN NOSAVE NOW
                """, primary.port()));
    }

    /** Leaves the directories of a primary and its replica that have been killed. */
    private static void crash(Path primaryData, Path replicaData) throws IOException, InterruptedException {
        List<CrashImage> images;
        try (Server primary = Server.start(configuration(primaryData), (save, force) -> {})) {
            send(primary, LOAD, 0, KEYS);
            send(primary, WRITES, 0, KEYS_PER_PIPELINE);
            primary.engine().keepRows();
            try (Server _ = startReplica(primary, replicaData)) {
                for (int frame = 0; frame < 2; frame++) {
                    send(primary, WRITES, 0, 2);
                    awaitReplica(primary);
                    Thread.sleep(JOURNAL_MILLIS);
                }
                images = List.of(CrashImage.of(replicaData), CrashImage.of(primaryData));
            }
        }
        for (CrashImage image : images) {
            image.restore();
        }
    }

    private static Server startReplica(Server primary, Path directory) throws IOException {
        Configuration configuration =
                configuration(directory, "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
        Server replica = Server.start(configuration, (save, force) -> {});
        awaitReplica(primary);
        return replica;
    }

    private static void awaitReplica(Server primary) throws IOException {
        send(primary, "INCR a\nWAIT 1 10000\nQUIT\n");
    }

    /** The point reader starts only if the launcher has asked for it, because this store fits into memory. */
    private static void awaitPointReader(Server server) throws IOException, InterruptedException {
        for (int i = 0; i < MAX_POLLS && send(server, "INFO\nQUIT\n").contains("point_reader_state:starting"); i++) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static Configuration configuration(Path directory, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", "0", "--save", ""));
        Collections.addAll(arguments, "--rocksdb-row-cache-bytes", ROW_CACHE, "--min-free-disk-bytes", "0");
        Collections.addAll(
                arguments, "--dir", Files.createDirectories(directory).toString());
        Collections.addAll(arguments, more);
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, arguments.toArray(String[]::new));
        return configuration;
    }

    /** Sends the commands for each key of a range, as arrays like those of a client library. */
    private static void send(Server server, String commands, int from, int to) throws IOException {
        StringBuilder pipeline = new StringBuilder();
        for (int key = from; key < to; key++) {
            for (String command : commands.replace("#", Integer.toString(key)).split("\n")) {
                String[] words = command.replace("$", VALUE).split(" ");
                pipeline.append("*" + words.length + "\r\n");
                for (String word : words) {
                    pipeline.append("$" + word.length() + "\r\n" + word + "\r\n");
                }
            }
            if ((key + 1) % KEYS_PER_PIPELINE == 0 || key == to - 1) {
                send(server, pipeline + "QUIT\n");
                pipeline.setLength(0);
            }
        }
    }

    /** Sends commands, the last of which must close the connection, and returns the replies. */
    private static String send(Server server, String commands) throws IOException {
        try (Socket client = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.port())) {
            client.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }
}
