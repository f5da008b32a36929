package io.cairn.server.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.server.history.Workload.Feature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs and checks short rounds of concurrent calls. Each round starts and ends with empty databases, so that the search
 * for an order is fast and a failure is short enough to read.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Rounds implements AutoCloseable {
    /** Enough that some clients of a round share one of 16 event loops. */
    private static final int CONNECTIONS = 12;

    private static final int READERS = 3;
    private static final int CHURNERS = 3;

    /** What happens to the servers during a round. */
    interface Disturbance {
        Disturbance NONE = new Disturbance() {};

        /** Is called when the keys have been created, before the clients start. */
        default void begin() throws IOException {}

        /** Is called while the clients run. The readers of the replica repeat their requests until it returns. */
        default void during() throws IOException {}

        /** Is called when the clients have finished. */
        default void end() throws IOException {}
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Clock clock;
    private final Client admin;
    private final List<Client> clients = new ArrayList<>();
    private final List<Client> readers = new ArrayList<>();
    private final List<Churner> churners = new ArrayList<>();
    private volatile boolean isDisturbed;
    private volatile boolean isChurning;
    private long calls;

    /** Connects to a primary that runs on the given clock. */
    Rounds(int port, Clock clock) throws IOException {
        this.clock = clock;
        admin = new Client(Call.ADMIN, port, false, clock);
        while (clients.size() < CONNECTIONS) {
            clients.add(new Client(1 + clients.size(), port, false, clock));
        }
        while (churners.size() < CHURNERS) {
            churners.add(new Churner(port));
        }
    }

    /** Connects to its replica, which the rounds with {@link Feature#REPLICA} need. */
    void addReplica(int port) throws IOException {
        while (readers.size() < READERS) {
            readers.add(new Client(1 + CONNECTIONS + readers.size(), port, true, clock));
            new Client(0, port, true, clock).close(); // moves the next reader to another event loop
        }
    }

    /** The number of calls that have been checked. */
    long calls() {
        return calls;
    }

    /** Runs one round, and fails if its history or a client's cache is wrong. */
    void run(Random random, Workload workload, Disturbance disturbance)
            throws IOException, InterruptedException, ExecutionException {
        List<Client> active = new ArrayList<>(clients);
        Collections.shuffle(active, random);
        active = active.subList(0, workload.clients());
        List<Callable<List<Call>>> plans = new ArrayList<>();
        active.forEach(client -> plans.add(plan(client, false, workload, random)));
        if (workload.has(Feature.REPLICA)) {
            readers.forEach(reader -> plans.add(plan(reader, true, workload, random)));
        }

        List<Call> all = new ArrayList<>(inBothDatabases(admin, workload.prepare(0), workload.prepare(1), random));
        disturbance.begin();
        isDisturbed = true;
        isChurning = workload.churns();
        List<Future<Integer>> churning = churners.stream()
                .map(churner -> threads.submit(churn(churner, workload.keys().get(0))))
                .toList();
        List<Future<List<Call>>> running = plans.stream().map(threads::submit).toList();
        try {
            disturbance.during();
        } finally {
            isDisturbed = false;
        }
        for (Future<List<Call>> one : running) {
            all.addAll(one.get());
        }
        isChurning = false;
        for (Future<?> one : churning) {
            one.get();
        }
        disturbance.end();
        all.addAll(inBothDatabases(admin, workload.readAll(0), workload.readAll(1), random));
        if (workload.has(Feature.REPLICA)) {
            all.addAll(inBothDatabases(readers.get(0), workload.readAll(0), workload.readAll(1), random));
        }
        calls += all.size();

        History history = new History(all);
        assertTrue(
                history.isLinearizable(),
                () -> "no order explains this round with " + workload + ":\n" + history.shortened());
        if (!workload.has(Feature.TTL)) { // an expired key is invalidated only when it is deleted
            active.forEach(client -> assertCurrent(client, history));
        }
        deleteKeys(workload);
        for (Client client : active) {
            assertEquals(List.of(), client.cached(), () -> "the cache of " + client + " is not tracked:\n" + history);
            if (workload.has(Feature.WATCH) || workload.has(Feature.CACHING)) {
                client.reset(0, ClientCache.Options.OFF);
            }
        }
    }

    private Callable<List<Call>> plan(Client client, boolean onReplica, Workload workload, Random random) {
        int db = workload.db();
        boolean caches = workload.has(Feature.CACHING) && !onReplica;
        ClientCache.Mode mode =
                ClientCache.Mode.values()[caches ? random.nextInt(ClientCache.Mode.values().length) : 0];
        client.reset(db, new ClientCache.Options(mode, random.nextBoolean(), random.nextInt(5) == 0));
        List<List<Request>> pipelines = workload.pipelines(db, onReplica);
        Random own = new Random(random.nextLong());
        return () -> {
            List<Call> done = new ArrayList<>();
            Map<Request, List<String>> lastReplies = new HashMap<>();
            do {
                for (List<Request> pipeline : pipelines) {
                    for (Call call : client.run(pipeline, own)) {
                        // A history stays valid without some of its reads.
                        if (!onReplica
                                || !(isUnavailable(call)
                                        || call.replies().equals(lastReplies.put(call.request(), call.replies())))) {
                            done.add(call);
                        }
                    }
                }
            } while (onReplica && isDisturbed);
            return done;
        };
    }

    private Callable<Integer> churn(Churner churner, String key) {
        return () -> {
            int times = 0;
            for (; isChurning; times++) {
                churner.churn(key);
            }
            return times;
        };
    }

    private static boolean isUnavailable(Call call) {
        return call.replies().stream().anyMatch(reply -> reply.contains("LOADING"));
    }

    private static List<Call> inBothDatabases(Client client, List<Request> first, List<Request> second, Random random) {
        client.call("SELECT 1");
        List<Call> done = new ArrayList<>(client.run(second, random));
        client.call("SELECT 0");
        done.addAll(client.run(first, random));
        return done;
    }

    /** A writer is answered only after the invalidations have been sent, so no cache may be stale now. */
    private void assertCurrent(Client client, History history) {
        for (ClientCache.Entry entry : client.cached()) {
            assertEquals(
                    entry.read()
                            .canonical(admin.call(
                                    "SELECT " + entry.db(), entry.read().toString())),
                    entry.reply(),
                    () -> client + " has a stale " + entry + ":\n" + history);
        }
    }

    /** Modifies every key, also one that does not exist. FLUSHALL would invalidate keys that are not tracked, too. */
    private void deleteKeys(Workload workload) {
        List<String> commands = new ArrayList<>();
        for (int db = 0; db < 2; db++) {
            commands.add("SELECT " + db);
            workload.keys().forEach(key -> commands.addAll(List.of("SET " + key + " gone", "DEL " + key)));
        }
        admin.call(commands.toArray(String[]::new));
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        isChurning = false;
        for (Churner churner : churners) {
            churner.close();
        }
        admin.close();
        clients.forEach(Client::close);
        readers.forEach(Client::close);
    }
}
