package io.cairn.server.heap.paths;

import static io.cairn.server.heap.paths.Trial.CALLERS;
import static io.cairn.server.heap.paths.Trial.KEYS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The ways in which the keys of a {@link Trial} leave a server. Several callers use a way at once, and are slow to read.
 *
 * <p>A command may be refused if its reply exceeds the heap. All that copies the data elsewhere must succeed, and a server
 * with the same settings must accept the copy.
 */
enum WayOut {
    REPLY,
    DUMP,
    COPY,
    MEMORY_USAGE,
    MIGRATE,
    FEED,
    BLOCKED_READERS,
    SAVE,
    RDB_STREAM,
    REPLICAS,
    EXPORT_OF_RDB,
    EXPORT_OF_COMMANDS,
    SLOT_MIGRATION,
    RECOVERY;

    /** How long a caller leaves its reply in the server. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final int MARK_BYTES = 40;

    void read(Trial trial, Node node) throws IOException {
        switch (this) {
            case REPLY -> callAll(node, index -> trial.value.read(key(index)));
            case DUMP -> callAll(node, index -> new Object[] {"DUMP", key(index)});
            case COPY -> {
                callAll(node, index -> new Object[] {"COPY", key(index), "copy" + index});
                callAll(node, index -> new Object[] {"DEL", "copy" + index});
            }
            case MEMORY_USAGE -> callAll(node, index -> new Object[] {"MEMORY", "USAGE", key(index), "SAMPLES", 0});
            case MIGRATE -> {
                int port = trial.startLarge(false).port();
                callAll(node, index -> new Object[] {
                    "MIGRATE", "127.0.0.1", port, key(index), 0, Await.PATIENCE_MILLIS, "COPY", "REPLACE"
                });
            }
            case FEED -> Trial.inParallel(CALLERS, _ -> readFeed(node));
            case BLOCKED_READERS -> writeToBlockedReaders(trial, node);
            case SAVE -> {
                Node restored = trial.add();
                Files.copy(
                        Trial.save(node),
                        Files.createDirectories(restored.directory()).resolve("dump.rdb"));
                trial.assertHasKeys(restored.start());
                trial.discard(restored);
            }
            case RDB_STREAM -> Trial.inParallel(CALLERS, _ -> readSnapshot(node));
            case REPLICAS -> {
                NodeGroup replicas = NodeGroup.of(trial.add(), trial.add()).start();
                for (Node replica : replicas) {
                    replica.follow(node);
                }
                for (Node replica : replicas) {
                    assertTrue(Trial.follows(replica, node), "the replica has refused the keys");
                    trial.assertHasKeys(replica);
                    trial.discard(replica);
                }
            }
            case EXPORT_OF_RDB -> {
                Trial.inParallel(2, _ -> readExport(node, "RDB"));
                Path file = trial.newFile();
                Files.delete(file);
                CommandRun.of("backup", "export", "-p", node.port(), "--keys", "{k}*", "--dump", file)
                        .exited(0);
                trial.assertHasKeys(file);
            }
            case EXPORT_OF_COMMANDS -> {
                Trial.inParallel(2, _ -> readExport(node, "COMMANDS"));
                Node target = trial.add().start();
                CommandRun.of("backup", "export", node.address(), "--to-server", "-p", target.port())
                        .exited(0);
                trial.assertHasKeys(target);
                trial.discard(target);
            }
            case SLOT_MIGRATION -> migrateSlot(trial);
            case RECOVERY -> {
                trial.kill(node);
                trial.assertHasKeys(node.start());
            }
        }
    }

    private static String key(int index) {
        return KEYS.get(index % KEYS.size());
    }

    private static void callAll(Node node, Trial.Caller<Object[]> command) throws IOException {
        Trial.inParallel(CALLERS, index -> {
            try (RespClient client = node.connect()) {
                return Trial.isAccepted(callSlowly(client, command.call(index)));
            }
        });
    }

    private static @Nullable Object callSlowly(RespClient client, Object... command) throws IOException {
        client.send(command);
        client.flush();
        LockSupport.parkNanos(PAUSE_NANOS);
        return client.receive();
    }

    /** Reads the feed to its end, and returns the last position. */
    private static Object readFeed(Node node) throws IOException {
        try (RespClient client = node.connect()) {
            Object position = "-";
            while (true) {
                Object reply = callSlowly(client, "CHANGES", "READ", position);
                if (reply instanceof List<?> parts) {
                    position = parts.getFirst();
                    if (((List<?>) parts.getLast()).isEmpty()) {
                        return position;
                    }
                } else {
                    assertTrue(Endpoint.format(reply).contains("TRYAGAIN"), Endpoint.format(reply));
                }
            }
        }
    }

    /**
     * One write wakes consumers of the feed and of a stream, and is sent to monitors. The replies to a stream's consumers are
     * made at once, so they may be evicted.
     */
    private static void writeToBlockedReaders(Trial trial, Node node) throws IOException {
        Object position = readFeed(node);
        List<Object[]> reads = new ArrayList<>();
        for (int i = 0; i < CALLERS; i++) {
            reads.add(new Object[] {"CHANGES", "READ", position, "BLOCK", 0});
            reads.add(
                    trial.value.name().startsWith("STREAM")
                            ? new Object[] {"XREAD", "BLOCK", 0, "STREAMS", "new", 0}
                            : reads.getLast());
        }
        try (RespClient monitor = node.connect();
                RespClient other = node.connect()) {
            monitor.succeed("MONITOR");
            other.succeed("MONITOR");
            Trial.inParallel(reads.size() + 1, index -> {
                try (RespClient client = node.connect()) {
                    if (index < reads.size()) {
                        return isAnswered(client, reads.get(index));
                    }
                    node.awaitReply("blocked_clients:" + reads.size(), "INFO", "clients");
                    client.succeed(trial.value.write("new", trial.size));
                    return true;
                }
            });
        }
        node.text("DEL", "new");
    }

    private static boolean isAnswered(RespClient client, Object[] read) throws IOException {
        try {
            return Trial.isAccepted(callSlowly(client, read));
        } catch (EOFException | SocketException e) {
            assertEquals("XREAD", read[0], "a consumer of the feed was disconnected");
            return false;
        }
    }

    /** Reads a snapshot as a replica of Redis does, and returns its length. */
    private static long readSnapshot(Node node) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            socket.getOutputStream().write(Latin1.bytes("REPLCONF capa eof\r\nPSYNC ? -1\r\n"));
            LockSupport.parkNanos(PAUSE_NANOS);
            InputStream in = socket.getInputStream();
            StringBuilder head = new StringBuilder();
            while (!head.toString().endsWith("$EOF:")) {
                int next = in.read();
                assertFalse(next < 0 || head.length() > 1000, () -> "no snapshot follows " + head);
                head.append((char) next);
            }
            byte[] mark = in.readNBytes(MARK_BYTES);
            byte[] buffer = new byte[64 << 10];
            long length = 0;
            while (!Arrays.equals(buffer, 0, MARK_BYTES, mark, 0, MARK_BYTES)) {
                int count = in.read(buffer, MARK_BYTES, buffer.length - MARK_BYTES);
                assertFalse(count < 0, "the snapshot is incomplete");
                System.arraycopy(buffer, count, buffer, 0, MARK_BYTES);
                length += count;
            }
            return length;
        }
    }

    /** Returns the number of frames. */
    private static int readExport(Node node, String form) throws IOException {
        try (RespClient client = node.connect()) {
            int frames = 1;
            Object frame = callSlowly(client, "EXPORT", form);
            for (;
                    frame instanceof List<?> parts
                            && !Endpoint.format(parts.getFirst()).equals("end");
                    frames++) {
                frame = client.receive();
            }
            assertTrue(frame instanceof List, "the export has failed: " + frame);
            return frames;
        }
    }

    /** This needs servers of its own, so it covers the values that a client can write. */
    private static void migrateSlot(Trial trial) throws IOException {
        String[] directives = Presets.cluster(Presets.NEVER_MILLIS);
        NodeGroup nodes = NodeGroup.of(trial.add(directives), trial.add(directives));
        Node source = nodes.get(0);
        Cluster cluster = Cluster.join(nodes.start(), source);
        cluster.awaitOk();
        if (WayIn.writeAsClients(trial, source)) {
            int slot = Integer.parseInt(source.text("CLUSTER", "KEYSLOT", KEYS.getFirst()));
            cluster.migrate(source, nodes.get(1), slot, slot);
            trial.assertHasKeys(nodes.get(1));
        }
        for (Node node : nodes) {
            trial.discard(node);
        }
    }
}
