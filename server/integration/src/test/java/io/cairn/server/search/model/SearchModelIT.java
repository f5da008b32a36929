package io.cairn.server.search.model;

import static io.cairn.server.search.model.Driver.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Compares searches with a scan of a {@link Model}. Random writes alternate with events in a random order, and after
 * each both the primary and its replica must agree with the model. One of them is a process, so that it can be killed.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class SearchModelIT {
    private static final int KEYS_PER_PREFIX = 200;
    private static final int UNITS = Tier.choose(4, 30);
    private static final String[] PATIENT = {
        "--search-timeout", "" + Await.PATIENCE_MILLIS, "--repl-diskless-sync-delay", "0"
    };

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Random random;
    private Driver driver;
    private Node process;
    private Node primary;
    private Node replica;
    private boolean isOtherInMemory;

    private enum Event {
        EXPIRY,
        EVICTION,
        FLUSH,
        SWAP,
        REDEFINITION,
        ALTERATION,
        KILL,
        PARTIAL_RESYNC,
        FULL_RESYNC_IN_CHUNKS,
        FULL_RESYNC_FROM_FILE,
        FAILOVER
    }

    @Seeded(runs = 3, longRuns = 40)
    void searchesEqualAScanOfTheModel(long seed) throws IOException {
        random = new Random(seed);
        driver = new Driver(new Values(random), new Model(), KEYS_PER_PREFIX);
        isOtherInMemory = random.nextInt(3) == 0;
        process = testbed.add(Program.CAIRN, PATIENT).start();
        primary = process;
        replica = testbed.add(Program.IN_PROCESS, PATIENT).with("--engine", isOtherInMemory ? "memory" : "rocksdb");
        driver.write(primary, 600);
        driver.define(primary);
        replica.startAsReplicaOf(primary);

        List<Event> events = new ArrayList<>(List.of(Event.values()));
        if (Tier.isFull()) {
            events.addAll(List.of(Event.values()));
        }
        Collections.shuffle(events, random);
        for (int i = 0; i < events.size(); i++) {
            try {
                driver.write(primary, random.nextInt(Tier.choose(500, 1200)));
                driver.work(primary, UNITS);
                cause(events.get(i));
                verify();
            } catch (AssertionError e) {
                throw new AssertionError("in the last round of " + events.subList(0, i + 1) + ": " + e.getMessage(), e);
            }
        }
        restore();
    }

    @Seeded(runs = 2, longRuns = 40)
    void anAgedIndexAnswersLikeANewOne(long seed) throws IOException {
        random = new Random(seed);
        driver = new Driver(new Values(random), new Model(), KEYS_PER_PREFIX);
        primary = testbed.add(Program.IN_PROCESS, PATIENT).start();
        driver.define(primary);
        for (int round = 0; round < Tier.choose(1, 3); round++) {
            alter();
            for (int i = 0; i < 3; i++) {
                driver.write(primary, 800);
                driver.verify(primary);
            }
            driver.work(primary, UNITS);
            driver.compareWithNew(primary);
        }
    }

    /** A graph is approximate, but it must return only current matches, as many as requested, and most of the nearest. */
    @Seeded(runs = 2, longRuns = 40)
    void graphsReturnCurrentMatches(long seed) throws IOException {
        driver = new Driver(new Values(new Random(seed)), new Model(), 3000);
        Node node = testbed.add(Program.IN_PROCESS, PATIENT).start();
        List<Step> load = new ArrayList<>();
        for (int i = 0; i < driver.keysPerPrefix(); i++) {
            load.addAll(driver.writes().replace("a:" + i));
        }
        run(node, load);
        driver.define(node);
        node.awaitAll(List.of("num_docs_without_graph, 0,", "percent_indexed, 1,"), "FT.INFO", ModelIndex.HASHES);
        List<Double> recalls = new ArrayList<>();
        for (int round = 0; round < Tier.choose(4, 20); round++) {
            driver.write(node, 600);
            Searches searches = driver.searches(ModelIndex.HASHES);
            for (int i = 0; i < 10; i++) {
                run(node, searches.nearest(i < 4 ? Filter.ALL : searches.filter(2), 10, 20, recalls::add));
            }
        }
        double recall =
                recalls.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
        assertTrue(recall >= 0.9, "the recall is " + recall);
    }

    private void cause(Event event) throws IOException {
        switch (event) {
            case EXPIRY -> expire();
            case EVICTION -> evict();
            case FLUSH -> flush();
            case SWAP -> swap();
            case REDEFINITION -> redefine();
            case ALTERATION -> alter();
            case KILL -> kill();
            case PARTIAL_RESYNC -> resyncPartially();
            case FULL_RESYNC_IN_CHUNKS -> resyncFully("yes");
            case FULL_RESYNC_FROM_FILE -> resyncFully("no");
            case FAILOVER -> failOver();
        }
    }

    private void verify() throws IOException {
        awaitInSync();
        driver.verify(primary, replica);
    }

    private void awaitInSync() throws IOException {
        NodeGroup.of(primary, replica).awaitInSync(1);
    }

    /** The keys and fields usually expire after they were indexed, and stay stored until a later write finds them. */
    private void expire() throws IOException {
        run(primary, Step.of("DEBUG", "SET-ACTIVE-EXPIRE", 0));
        long deadline = now() + 2000;
        List<Step> steps = new ArrayList<>();
        List<Step> deletions = new ArrayList<>();
        for (Map.Entry<String, Entity> entry : driver.model().copy().first().entrySet()) {
            String key = entry.getKey();
            int choice = random.nextInt(10);
            if (choice == 0) {
                steps.add(Step.of("PEXPIREAT", key, deadline));
                driver.model().first().remove(key);
            } else if (choice < 4 && entry.getValue().type() == Entity.Type.HASH) {
                for (String name : choice == 1
                        ? Values.ATTRIBUTES
                        : List.of(driver.values().any(Values.ATTRIBUTES))) {
                    steps.add(Step.of("HPEXPIREAT", key, deadline, "FIELDS", 1, name));
                    driver.model().remove(key, name);
                }
                if (!driver.model().first().containsKey(key)) {
                    deletions.add(Step.of("DEL", key));
                }
            }
        }
        run(primary, steps);
        Await.await("the deadline", () -> now() > deadline);
        verify();
        run(primary, deletions); // As in Redis, a hash keeps its type until its expired fields are deleted.
        driver.work(primary, UNITS);
        run(primary, Step.of("DEBUG", "SET-ACTIVE-EXPIRE", 1));
    }

    private long now() throws IOException {
        List<?> time = (List<?>) primary.call("TIME");
        return Long.parseLong(Endpoint.format(time.get(0))) * 1000
                + Long.parseLong(Endpoint.format(time.get(1))) / 1000;
    }

    /** A key without a TTL exceeds the limit by itself, so exactly the keys with a TTL are evicted. */
    private void evict() throws IOException {
        byte[] ballast = new byte[2 << 20];
        random.nextBytes(ballast);
        List<Step> steps = new ArrayList<>(List.of(Step.of("SET", "ballast", ballast)));
        for (int db = 1; db >= 0; db--) {
            steps.add(Step.of("SELECT", db));
            Set<String> keys = driver.model().databases().get(db).keySet();
            for (String key : List.copyOf(keys)) {
                boolean isEvicted = random.nextInt(5) == 0;
                steps.add(isEvicted ? Step.of("EXPIRE", key, Writes.DAY_SECONDS) : Step.of("PERSIST", key));
                if (isEvicted) {
                    keys.remove(key);
                }
            }
        }
        String limit = primary != process && isOtherInMemory ? "maxmemory" : "maxdisk";
        steps.add(Step.of("CONFIG", "SET", "maxmemory-policy", "volatile-lru", limit, "1mb"));
        run(primary, steps);
        Await.await(
                "the eviction of all keys with a TTL",
                () -> !primary.text("INFO", "keyspace").matches("(?s).*,expires=[1-9].*"));
        run(primary, Step.of("CONFIG", "SET", limit, 0), Step.of("DEL", "ballast"));
    }

    private void flush() throws IOException {
        run(primary, Step.of("SELECT", 1), Step.of("FLUSHDB"));
        driver.model().second().clear();
        verify();
        run(primary, Step.of(random.nextBoolean() ? "FLUSHDB" : "FLUSHALL", random.nextBoolean() ? "SYNC" : "ASYNC"));
        driver.model().first().clear();
        awaitInSync();
        assertEquals("[]", primary.text("FT._LIST"));
        assertEquals("[]", replica.text("FT._LIST"));
        driver.write(primary, random.nextInt(300));
        driver.define(primary);
    }

    private void swap() throws IOException {
        for (int i = 0; i < 2; i++) {
            driver = driver.with(driver.model().swapped());
            List<Step> steps = new ArrayList<>(List.of(Step.of("SWAPDB", 0, 1)));
            steps.addAll(driver.searches(ModelIndex.HASHES).thorough(2));
            run(primary, random.nextBoolean() ? Step.transaction(steps) : steps);
            driver.work(primary, UNITS / 2);
            verify();
        }
    }

    private void redefine() throws IOException {
        for (ModelIndex index : ModelIndex.values()) {
            boolean deletes = random.nextBoolean();
            List<Step> steps = new ArrayList<>(
                    List.of(deletes ? Step.of("FT.DROPINDEX", index, "DD") : Step.of("FT.DROPINDEX", index)));
            if (deletes) {
                driver.model()
                        .first()
                        .keySet()
                        .removeAll(index.scan(driver.model(), true).keySet());
            }
            for (int i = 0; i < 50; i++) {
                steps.addAll(driver.writes().next());
            }
            steps.addAll(index.definition(random.nextBoolean()));
            steps.addAll(driver.searches(index).thorough(2));
            run(primary, random.nextBoolean() ? Step.transaction(steps) : steps);
        }
    }

    /** Writes and searches continue while the successors of the indexes are built. */
    private void alter() throws IOException {
        String field = "added" + random.nextInt(Integer.MAX_VALUE);
        for (ModelIndex index : ModelIndex.values()) {
            String source = index.type == Entity.Type.JSON ? "$.code" : "code";
            run(primary, Step.of("FT.ALTER", index, "SCHEMA", "ADD", source, "AS", field, "TAG"));
            driver.work(primary, UNITS / 2);
            run(primary, driver.searches(index).byAddedField(field));
        }
    }

    /** Kills the process during a pipeline of transactions, each of which records its number. */
    private void kill() throws IOException {
        verify();
        Await.await(
                "the first commit of each index",
                () -> !process.text("INFO", "search").contains("durable=0"));
        driver.write(primary, 600);
        List<Model> models = new ArrayList<>();
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            List<Step> writes = new ArrayList<>(driver.writes().next());
            writes.add(Step.of("SET", "progress", i));
            steps.addAll(Step.transaction(writes));
            models.add(driver.model().copy());
        }
        try (RespClient client = primary.connect()) {
            Step.run(client, List.of(Step.of("DEL", "progress")));
            Step.send(client, steps);
            Await.await("the first transaction", () -> primary.call("GET", "progress") != null);
            process.kill();
            if (process == primary) {
                process.start();
            } else {
                primary.awaitReply("199", "GET", "progress");
                process.startAsReplicaOf(primary);
            }
        }
        driver = driver.with(models.get(Integer.parseInt(primary.text("GET", "progress"))));
        verify();
        assertEquals(0, number(process, "search_builds"), "the indexes that were rebuilt after kill -9");
    }

    private void resyncPartially() throws IOException {
        awaitInSync();
        long full = number(primary, "sync_full");
        long partial = number(primary, "sync_partial_ok");
        if (replica == process && !Tier.isFull()) {
            run(primary, Step.of("CLIENT", "KILL", "TYPE", "replica"));
            driver.write(primary, 600);
        } else {
            replica.stop();
            driver.write(primary, 600);
            replica.startAsReplicaOf(primary);
        }
        awaitInSync();
        assertEquals(
                List.of(full, partial + 1), List.of(number(primary, "sync_full"), number(primary, "sync_partial_ok")));
    }

    /** The replica has indexes with the same definitions and other contents. */
    private void resyncFully(String isDiskless) throws IOException {
        awaitInSync();
        long full = number(primary, "sync_full");
        replica.promote();
        driver.with(driver.model().copy()).write(replica, 300);
        run(replica, Step.of("DEBUG", "CHANGE-REPL-ID"));
        run(primary, Step.of("CONFIG", "SET", "repl-diskless-sync", isDiskless));
        replica.follow(primary);
        driver.write(primary, 300);
        awaitInSync();
        assertEquals(full + 1, number(primary, "sync_full"));
    }

    /** The former primary has indexed writes that its successor never received. */
    private void failOver() throws IOException {
        awaitInSync();
        Node former = primary;
        primary = replica;
        replica = former;
        primary.promote();
        Driver diverged = driver.with(driver.model().copy());
        diverged.write(former, 900);
        diverged.verify(former);
        if (Tier.isFull() && random.nextBoolean()) {
            former.stop(); // This commits the indexes, with the writes that will be discarded.
            former.start();
        }
        if (random.nextInt(3) == 0) {
            run(former, Step.of("FT.DROPINDEX", ModelIndex.DOCUMENTS));
        }
        driver.work(primary, UNITS);
        long full = number(primary, "sync_full");
        former.follow(primary);
        awaitInSync();
        assertEquals(full, number(primary, "sync_full"), "the former primary must roll back");
    }

    /** The restore replays writes and definitions after its base backup, and stops before a FLUSHALL. */
    private void restore() throws IOException {
        Path archive = testbed.directory().resolve("archive");
        Node source = primary == process ? replica : primary;
        awaitInSync();
        source.promote(); // The role that REPLICAOF has set would survive the restart.
        source.stop();
        process.kill();
        primary = source.start("--archive-dir", archive.toString(), "--backup-interval", "0");
        Await.await("the base backup", () -> number(source, "backup_last_time") > 0);
        driver.write(source, 600);
        run(source, Step.of("FT.DROPINDEX", ModelIndex.HASHES));
        run(source, ModelIndex.HASHES.definition(true));
        driver.work(source, UNITS);
        run(source, Step.of("FLUSHALL"), Step.of("BACKUP", "FLUSH"));
        source.stop();
        Node restored = testbed.add(Program.IN_PROCESS, PATIENT);
        CommandRun.of(
                        "backup",
                        "restore",
                        archive,
                        restored.directory(),
                        "--before",
                        "FLUSHALL",
                        "--occurrence",
                        "last")
                .exited(0);
        driver.verify(restored.start());
        driver.work(restored, UNITS);
    }

    private static long number(Node node, String field) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "everything"), field));
    }
}
