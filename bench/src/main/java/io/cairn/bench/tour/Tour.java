package io.cairn.bench.tour;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientType;
import redis.clients.jedis.params.ClientKillParams;

/**
 * A replication demo that uses real data and a real Redis server, and prints each failure scenario as it runs.
 *
 * <p>The nodes are {@code first} (Cairn), {@code redis} (redis-server), {@code second} (Cairn, a replica of first) and
 * {@code third} (Cairn, a replica of second). The exit status is 0 only if every step passes.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class Tour {
    private static final Poll POLL = new Poll(180, 20);

    private final Fleet fleet;
    private final Product cairn;
    private final ServerProcess first;
    private final ServerProcess second;
    private final ServerProcess third;
    private final ServerProcess redis;
    private int step;
    private long stepStarted;

    private Tour(Fleet fleet, Product cairn) throws IOException, InterruptedException {
        this.fleet = fleet;
        this.cairn = cairn;
        first = fleet.add(cairn.named("first"), 0);
        second = fleet.add(cairn.named("second"), 0);
        third = fleet.add(cairn.named("third"), 0);
        // The default backlog of 1 MB is less than what is written while a replica restarts.
        redis = fleet.add(Product.peer(null).with("--repl-backlog-size", "64mb"), 0);
    }

    /** Runs the tour; {@code args[0]} is the checkout. The temporary directory is kept on failure. */
    public static void main(String[] args) throws Exception {
        Path root = Path.of(args.length > 0 ? args[0] : ".").toAbsolutePath().normalize();
        Path work = Files.createTempDirectory("cairn-tour-");
        long started = System.nanoTime();
        try (Fleet fleet = new Fleet(work)) {
            new Tour(fleet, Product.baseline(root)).run();
        } catch (Exception e) {
            System.out.println();
            System.out.println("TOUR FAILED: " + e.getMessage());
            System.out.println("logs and data are in " + work);
            e.printStackTrace(System.out);
            System.exit(1);
        }
        Scratch.delete(work);
        System.out.printf(
                Locale.ROOT,
                "%nThe tour is done, every step passed (%d s).%n",
                (System.nanoTime() - started) / 1_000_000_000);
        System.exit(0);
    }

    private void step(String what) {
        step++;
        stepStarted = System.nanoTime();
        System.out.printf(Locale.ROOT, "%n%2d. %s%n", step, what);
    }

    private void say(String format, Object... values) {
        long millis = (System.nanoTime() - stepStarted) / 1_000_000;
        System.out.printf(Locale.ROOT, "    %s  [%d ms]%n", text(format, values), millis);
    }

    private void run() throws Exception {

        load();
        try (BackgroundWriter writer = new BackgroundWriter(first)) {
            redisJoins(writer);
            cairnsJoin(writer);
            replicasAreKilled(writer);
            primaryIsKilled(writer);
            primaryIsReplaced(writer);
        }
        cairnFollowsRedis();
    }

    // ---- the steps

    private void load() throws Exception {
        step("A primary, and the package index of this machine");
        say("Cairn started on port %d in %d ms", first.port(), first.start());
        int packages = 0;
        try (PackageLoader loader = new PackageLoader(first.client())) {
            for (Path file : PackageIndex.files()) {
                int read = PackageIndex.read(file, loader);
                packages += read;
                say("%d packages from %s", read, file.getFileName());
            }
        }
        if (packages < 1000) {
            throw new IOException("only " + packages + " packages: too few for a distribution's index");
        }
        try (Jedis jedis = first.client()) {
            say("%d packages stored in %d keys", packages, jedis.dbSize());
        }
    }

    private void redisJoins(BackgroundWriter writer) throws Exception {
        step("A real redis-server joins as a replica while writes continue");
        redis.start("--replicaof", "127.0.0.1 " + first.port());
        awaitOnline(redis);
        say("redis-server is online");
        requireEqual(first, redis, writer);
    }

    private void cairnsJoin(BackgroundWriter writer) throws Exception {
        step("A second Cairn joins by REPLICAOF, a third chains from the second");
        second.start();
        second.call("REPLICAOF", "127.0.0.1", first.port());
        awaitOnline(second);
        say("second is online");
        third.start();
        third.call("REPLICAOF", "127.0.0.1", second.port());
        awaitOnline(third);
        say("third is online");
        requireEqual(first, second, writer);
        requireEqual(first, third, writer);
    }

    private void replicasAreKilled(BackgroundWriter writer) throws Exception {
        step("kill -9 of both Cairn replicas, and the link to the Redis replica is cut");
        long partialsBefore = partials(first);
        long fullBefore = fulls(first);
        second.kill();
        third.kill();
        try (Jedis jedis = first.client()) {
            jedis.clientKill(ClientKillParams.clientKillParams().type(ClientType.REPLICA));
        }
        Thread.sleep(1000);
        say("replicas disconnected; %d writes acknowledged so far", writer.acknowledged());
        second.start("--replicaof", "127.0.0.1 " + first.port());
        third.start("--replicaof", "127.0.0.1 " + second.port());
        awaitOnline(second);
        awaitOnline(third);
        awaitOnline(redis);
        requirePartial("second and redis-server", first, partialsBefore, fullBefore, 2);
        requireLinkPartial(second);
        requireLinkPartial(third);
        requireEqual(first, second, writer);
        requireEqual(first, third, writer);
        requireEqual(first, redis, writer);
    }

    private void primaryIsKilled(BackgroundWriter writer) throws Exception {
        step("kill -9 of the primary, under load");
        String idBefore = field(first, "master_replid");
        first.kill();
        long acknowledged = writer.acknowledged();
        long millis = first.start();
        try (Jedis jedis = first.client()) {
            long journal = jedis.llen("journal");
            say("it serves again after %d ms with %d keys", millis, jedis.dbSize());
            if (journal < acknowledged) {
                throw new IOException(
                        "acknowledged writes were lost: " + acknowledged + " acknowledged, " + journal + " remain");
            }
            say("all %d acknowledged writes are present", acknowledged);
        }
        if (!idBefore.equals(field(first, "master_replid2"))) {
            throw new IOException("the primary has lost its previous replication ID");
        }
        awaitOnline(second);
        awaitOnline(redis);
        awaitOnline(third);
        requirePartial("second and redis-server", first, 0, 0, 2);
        requireEqual(first, second, writer);
        requireEqual(first, third, writer);
        requireEqual(first, redis, writer);
    }

    private void primaryIsReplaced(BackgroundWriter writer) throws Exception {
        step("Failover: second is promoted, and the others resume using its secondary replication ID");
        String oldId = field(first, "master_replid");
        writer.pause();
        try {
            awaitOffsets(first, second);
            awaitOffsets(first, redis);
            first.kill();
            second.call("REPLICAOF", "NO", "ONE");
            writer.follow(second);
        } finally {
            writer.resume();
        }
        redis.call("REPLICAOF", "127.0.0.1", second.port());
        first.start("--replicaof", "127.0.0.1 " + second.port());
        awaitOnline(redis);
        awaitOnline(third);
        awaitOnline(first);
        if (!oldId.equals(field(second, "master_replid2"))) {
            throw new IOException("the promoted node's secondary replication ID is not the old primary's ID");
        }
        long previous = Long.parseLong(field(second, "psync_previous_id"));
        say("%d replicas resumed using the secondary ID, %d full resynchronizations", previous, fulls(second));
        if (previous < 3 || fulls(second) > 0) {
            throw new IOException("not all replicas resumed using the secondary ID");
        }
        requireEqual(second, redis, writer);
        requireEqual(second, third, writer);
        requireEqual(second, first, writer);
    }

    private void cairnFollowsRedis() throws Exception {
        step("The other way round: a fresh Cairn replicates from the real redis-server");
        try (Jedis jedis = redis.client()) {
            jedis.replicaofNoOne();
            jedis.set("written-on", "redis");
        }
        try (ServerProcess fresh = fleet.add(cairn.named("fresh"), 0);
                BackgroundWriter writer = new BackgroundWriter(redis)) {
            fresh.start("--replicaof", "127.0.0.1 " + redis.port());
            awaitOnline(fresh);
            requireEqual(redis, fresh, writer);
            fresh.kill();
            fresh.start("--replicaof", "127.0.0.1 " + redis.port());
            awaitOnline(fresh);
            requireLinkPartial(fresh);
            requireEqual(redis, fresh, writer);
        }
    }

    // ---- checks

    private static String field(ServerProcess server, String name) throws IOException {
        String value = server.info("replication", name);
        if (value == null) {
            throw new IOException(server.name() + " does not report " + name);
        }
        return value;
    }

    private static long partials(ServerProcess cairn) throws IOException {
        return Long.parseLong(field(cairn, "psync_same_id")) + Long.parseLong(field(cairn, "psync_previous_id"));
    }

    private static long fulls(ServerProcess cairn) throws IOException {
        long sum = 0;
        for (String reason : List.of("requested", "unknown_id", "beyond_previous", "too_old", "damaged", "ahead")) {
            sum += Long.parseLong(field(cairn, "psync_" + reason));
        }
        return sum;
    }

    private void requirePartial(String who, ServerProcess primary, long partialsBefore, long fullsBefore, int min)
            throws IOException {
        long partials = partials(primary) - partialsBefore;
        long fulls = fulls(primary) - fullsBefore;
        say("%s: %d partial, %d full resynchronizations", who, partials, fulls);
        if (partials < min || fulls > 0) {
            throw new IOException(who + " should have resumed by " + min + " partial resynchronizations");
        }
    }

    private void requireLinkPartial(ServerProcess replica) throws IOException {
        String partial = field(replica, "link_partial_resyncs");
        String full = field(replica, "link_full_resyncs");
        say("%s: its link counts %s partial, %s full", replica.name(), partial, full);
        if (Long.parseLong(partial) < 1 || !full.equals("0")) {
            throw new IOException(replica.name() + " did not resume by partial resynchronization");
        }
    }

    private static void awaitOnline(ServerProcess replica) throws IOException, InterruptedException {
        POLL.await(replica.name() + " to be online, see " + replica.log(), replica::isLinkUp);
    }

    private static void awaitOffsets(ServerProcess primary, ServerProcess replica)
            throws IOException, InterruptedException {
        if (!POLL.reaches(() -> primary.offset() == replica.applied())) {
            throw new IOException(replica.name() + " has not caught up with " + primary.name() + ": "
                    + replica.applied() + " of " + primary.offset());
        }
    }

    /** Pauses writes and compares every key, type, value and expiry time. */
    private void requireEqual(ServerProcess primary, ServerProcess replica, BackgroundWriter writer)
            throws IOException, InterruptedException {
        writer.pause();
        try (Jedis ofPrimary = primary.client();
                Jedis ofReplica = replica.client()) {
            awaitOffsets(primary, replica);
            long keys = Contents.requireEqual(primary.name(), ofPrimary, replica.name(), ofReplica);
            say("%s equals %s: %d keys, types, values and expiries", replica.name(), primary.name(), keys);
        } finally {
            writer.resume();
        }
    }
}
