package io.cairn.server.heap;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Builds a dataset once, and starts servers on copies of it. All copies have the same replication history, so a replica
 * needs no full resync.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class DatasetCopies {
    /** A JVM keeps the directory of each jar on its heap. Those of the tests exceed that of the server's jar by this much. */
    private static final int TEST_JARS_MEGABYTES = 4;

    /** It lacks the headroom that the launcher adds to a small heap, which would hide reservations that are too low. */
    static final Program SMALL = Program.CAIRN.withOptions(
            "-Xmx" + (LargeDataset.HEAP_MEGABYTES + TEST_JARS_MEGABYTES) + "m",
            "-D" + HeapLimit.HEADROOM_PROPERTY + "=" + (TEST_JARS_MEGABYTES << 20),
            "-Xmn" + LargeDataset.HEAP_MEGABYTES / 4 + "m",
            "-XX:MaxDirectMemorySize=" + 8 * LargeDataset.HEAP_MEGABYTES + "m",
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError");

    private static final Program LARGE = Program.CAIRN.withOptions("-Xmx2g");

    private final Testbed testbed;
    private final Path ofSource;
    private final Path ofReplica;
    private final Path ofPrimary;

    /** Builds the dataset, unless an earlier run has left it in the directory that {@code cairn.forms.data} names. */
    DatasetCopies(Testbed testbed, LargeDataset dataset) throws IOException {
        this.testbed = testbed;
        Path home = Path.of(
                System.getProperty("cairn.forms.data", testbed.directory().toString()),
                dataset.content() + "-" + dataset.size() + "-" + dataset.shape().name());
        ofSource = home.resolve("source");
        ofReplica = home.resolve("replica");
        ofPrimary = home.resolve("primary");
        if (!Files.exists(ofPrimary)) {
            Files.createDirectories(home);
            build(dataset);
        }
    }

    /** Loads the dataset into the reference, from which a server with the small heap gets it by a full resync. */
    private void build(LargeDataset dataset) throws IOException {
        boolean isRedis = dataset.content().isInRedis();
        try (Node source = addReference(isRedis).start();
                RemoteSubject client = new RemoteSubject(source.port());
                // Loading a JSON object needs heap for each member, which a test of its own covers.
                Node replica = add(
                        dataset.equals(new LargeDataset(LargeContent.JSON_OBJECT, LargeDataset.Shape.SHORT))
                                ? LARGE
                                : SMALL);
                Node primary = add(SMALL)) {
            dataset.load(client);
            replica.startAsReplicaOf(source);
            Await.awaitInSync(source::info, replica::info);
            replica.stop();
            copy(replica.directory(), primary, file -> true).startAsReplicaOf(source);
            Await.awaitInSync(source::info, primary::info);
            primary.promote();
            primary.stop();
            if (isRedis) {
                source.text("SAVE");
                Files.move(source.directory(), ofSource);
            } else {
                discard(source);
            }
            Files.move(replica.directory(), ofReplica);
            Files.move(primary.directory(), ofPrimary);
        }
    }

    private Node add(Program program) throws IOException {
        return testbed.add(program, "--save", "", "--repl-ping-replica-period", "3600", "--repl-timeout", "7200");
    }

    private Node addReference(boolean isRedis) throws IOException {
        return isRedis
                ? add(Program.peer(PeerServer.REDIS_8_6))
                        .with("--appendonly", "no", "--client-output-buffer-limit", "replica 0 0 0")
                : add(LARGE);
    }

    /** Starts Redis, or Cairn with a heap that holds the dataset. */
    Node startReference(boolean isRedis) throws IOException {
        return copy(isRedis ? ofSource : ofPrimary, addReference(isRedis), file -> true)
                .start();
    }

    Node startPrimary() throws IOException {
        return copy(ofPrimary, add(SMALL), file -> true).start();
    }

    Node startReplica(Node primary) throws IOException {
        Node replica = copy(ofReplica, add(SMALL), file -> true).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        return replica;
    }

    /** Starts a server with the WAL of a killed primary and the original rows, as if no flush had preceded the crash. */
    Node recover(Node killed) throws IOException {
        Predicate<Path> isWal = file -> file.getParent().endsWith("wal");
        return copy(killed.directory(), copy(ofPrimary, add(SMALL), isWal.negate()), isWal)
                .start();
    }

    private static Node copy(Path from, Node to, Predicate<Path> isWanted) throws IOException {
        for (Path file : LiveDirectory.files(from).stream().filter(isWanted).toList()) {
            Path target = to.directory().resolve(from.relativize(file));
            Files.createDirectories(target.getParent());
            if (file.toString().matches(".*\\.(sst|blob|rdb)")) {
                Files.createLink(target, file);
            } else {
                Files.copy(file, target);
            }
        }
        return to;
    }

    /** Kills a server and frees its disk space. */
    static void discard(Node node) throws IOException {
        node.kill();
        for (Path file : LiveDirectory.files(node.directory())) {
            Files.delete(file);
        }
    }
}
