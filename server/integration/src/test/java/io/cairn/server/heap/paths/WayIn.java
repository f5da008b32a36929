package io.cairn.server.heap.paths;

import static io.cairn.server.heap.paths.Trial.KEYS;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The ways in which the keys of a {@link Trial} reach a server. Clients write them all at once. */
enum WayIn {
    CLIENT,
    TRANSACTION,
    SCRIPT,
    RESTORE,
    REPLICATION_STREAM,
    FULL_RESYNC,
    FULL_RESYNC_IN_CHUNKS,
    RDB_FILE,
    AOF_FILE,
    LOAD;

    /** The arguments of a call are limited, so this script repeats the command for parts of a long list. */
    private static final String CALL = """
            for from = 3, #ARGV, 4000 do
                redis.call(ARGV[1], KEYS[1], unpack(ARGV, from, math.min(from + 3999, #ARGV)))
            end""";

    /** Returns whether a way can write a value. A script cannot make an entry with that many fields. */
    boolean takes(SampleValue value) {
        return this != SCRIPT || value != SampleValue.STREAM_FIELDS;
    }

    /** Starts a server and gives it the keys. Returns whether it has them as a primary, or else has refused them. */
    boolean write(Trial trial, Node node) throws IOException {
        return switch (this) {
            case CLIENT -> writeAsClients(trial, node.start());
            case TRANSACTION ->
                call(
                        node.start(),
                        key -> List.of(
                                new Object[] {"MULTI"}, trial.value.write(key, trial.size), new Object[] {"EXEC"}));
            case SCRIPT ->
                call(
                        node.start(),
                        key -> List.<Object[]>of(Stream.concat(
                                        Stream.of("EVAL", CALL, 1, key), Stream.of(trial.value.write(key, trial.size)))
                                .toArray()));
            case RESTORE -> {
                Object payload = Objects.requireNonNull(trial.source().call("DUMP", KEYS.getFirst()));
                yield call(node.start(), key -> List.<Object[]>of(new Object[] {"RESTORE", key, 0, payload}));
            }
            case REPLICATION_STREAM -> {
                Node primary = trial.startLarge(trial.value.isInRedis());
                Trial.follows(node.startAsReplicaOf(primary), primary);
                boolean hasKeys = Trial.follows(node, trial.fill(primary));
                trial.kill(node); // The commands are in its WAL, so a start replays them.
                yield replicate(node, primary) && hasKeys;
            }
            case FULL_RESYNC -> replicate(node, trial.source());
            case FULL_RESYNC_IN_CHUNKS -> replicate(node, trial.cairn());
            case RDB_FILE -> {
                Files.copy(
                        Trial.save(trial.source()),
                        Files.createDirectories(node.directory()).resolve("dump.rdb"));
                yield load(node);
            }
            case AOF_FILE -> {
                writeCommands(trial, Files.createDirectories(node.directory()).resolve("appendonly.aof"));
                yield load(node.with("--appendonly", "yes"));
            }
            case LOAD -> {
                Path file = Trial.save(trial.source());
                CommandRun run = CommandRun.of(
                        "load", "--to-server", "-p", node.start().port(), "--temp-dir", file.getParent(), file);
                yield run.status() == 0 || Trial.refused(run.messages());
            }
        };
    }

    static boolean writeAsClients(Trial trial, Node node) throws IOException {
        return call(node, key -> List.<Object[]>of(trial.value.write(key, trial.size)));
    }

    private interface Commands {
        List<Object[]> of(String key);
    }

    private static boolean call(Node node, Commands commands) throws IOException {
        return !Trial.inParallel(KEYS.size(), index -> isAccepted(node, commands.of(KEYS.get(index))))
                .contains(false);
    }

    private static boolean isAccepted(Node node, List<Object[]> commands) throws IOException {
        try (RespClient client = node.connect()) {
            for (Object[] command : commands) {
                Object reply = client.call(command);
                boolean isExec = command[0].equals("EXEC") && reply instanceof List;
                if (!Trial.isAccepted(isExec ? ((List<?>) reply).getFirst() : reply)) {
                    return false;
                }
            }
            return true;
        } catch (SocketException | EOFException e) { // The server does not read the rest of a request that is too big.
            return !node.text("PING").equals("PONG");
        }
    }

    private static boolean replicate(Node node, Node primary) throws IOException {
        boolean hasKeys = Trial.follows(node.startAsReplicaOf(primary), primary);
        if (hasKeys) {
            node.promote();
        }
        return hasKeys;
    }

    /** Starts a server that either loads its files or exits with the reason. */
    static boolean load(Node node) throws IOException {
        node.revive();
        Await.await("the start or the exit of " + node, () -> !node.isAlive() || hasLoaded(node));
        return node.isAlive() || Trial.refused(node.log());
    }

    private static boolean hasLoaded(Node node) {
        try {
            return node.reply("DBSIZE").matches("[0-9]+");
        } catch (IOException e) {
            return false; // It does not listen yet.
        }
    }

    private static void writeCommands(Trial trial, Path file) throws IOException {
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            for (String key : KEYS) {
                Object[] command = trial.value.write(key, trial.size);
                RequestEncoder.writeHeader(out, '*', command.length);
                for (Object word : command) {
                    RequestEncoder.writeArgument(out, word instanceof byte[] bytes ? bytes : Latin1.bytes("" + word));
                }
            }
        }
    }
}
