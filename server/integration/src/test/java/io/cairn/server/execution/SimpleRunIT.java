package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Pipelined simple commands share their admission, and a client cannot tell that they do. */
final class SimpleRunIT {
    private static final String OK = "+OK\r\n";
    private static final String NIL = "$-1\r\n";
    private static final String VALUE = "$1\r\nv\r\n";
    private static final int LENGTH = 30;
    private static final int SLOW_MILLIS = 60;

    /** Templates of commands that succeed, fail or are rejected. Each # becomes a digit. */
    private static final List<String> COMMANDS = List.of(
            "GET k#",
            "GET k#",
            "SET k# #",
            "SET k# # NX",
            "SET k# v EX 10000#",
            "SET k# v PXAT 1",
            "INCR k#",
            "APPEND k# #",
            "DEL k# k#",
            "MGET k# k#",
            "MSET k# # k# #",
            "RENAME k# k#",
            "HSET k# f# #",
            "HGET k# f#",
            "SADD k# #",
            "SCARD k#",
            "RPUSH k# #",
            "LPOP k#",
            "ZADD k# # m#",
            "ZPOPMIN k#",
            "PERSIST k#",
            "GET",
            "SET k#",
            "SET k# v EX",
            "NOSUCH k#",
            "SELECT #",
            "MULTI",
            "EXEC",
            "EXEC",
            "EXEC");

    private static final TestClock CLOCK = TestClock.running();
    private static final AtomicInteger CLOCK_READS = new AtomicInteger();
    private static final AtomicReference<Action> IN_RUN = new AtomicReference<>();
    private static final AtomicInteger STEPS_TO_SKIP = new AtomicInteger();
    private static RunningServer server;

    // Consecutive connections are on different event loops.
    private RawClient client;
    private RawClient admin;
    private RawClient neighbour;

    private interface Action {
        void run() throws IOException, InterruptedException;
    }

    /** Counts how often the event loops read the wall clock. */
    private static final class CountingClock implements Clock {
        @Override
        public long wallMillis() {
            if (Thread.currentThread().getName().startsWith("io-")) {
                CLOCK_READS.incrementAndGet();
            }
            return CLOCK.wallMillis();
        }

        @Override
        public long wallMicros() {
            return CLOCK.wallMicros();
        }

        @Override
        public long monotonicNanos() {
            return CLOCK.monotonicNanos();
        }
    }

    /** Runs the pending action on the event loop, while a command of a run locks or reads its key. */
    private static final class Interruption implements StepObserver {
        @Override
        public void at(Step step) {}

        @Override
        public void mayBeOvertaken() {
            if (IN_RUN.get() != null && isInRun() && STEPS_TO_SKIP.decrementAndGet() < 0) {
                try {
                    IN_RUN.getAndSet(null).run();
                } catch (IOException | InterruptedException e) {
                    throw new AssertionError(e);
                }
            }
        }

        private static boolean isInRun() {
            return StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().equals(SimpleRun.class.getName())));
        }
    }

    @BeforeAll
    static void start() throws IOException {
        server = RunningServer.start(new CountingClock(), new Interruption(), "--engine", "memory", "--wal", "no");
        try (RawClient warming = server.connect()) { // Cold code is so slow that an iteration would end each run.
            for (int i = 0; i < 100; i++) {
                pipeline(warming, numbered("SET k# v") + ";" + numbered("GET k#"));
            }
        }
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = server.connect();
        admin = server.connect();
        neighbour = server.connect();
        pipeline(admin, "FLUSHALL;" + numbered("SET k# v") + ";CONFIG RESETSTAT");
    }

    @AfterEach
    void disconnect() throws IOException {
        IN_RUN.set(null);
        pipeline(
                admin,
                "CLIENT UNPAUSE;CONFIG SET maxmemory 0 min-replicas-to-write 0 slowlog-log-slower-than 10000"
                        + " latency-monitor-threshold 0;SLOWLOG RESET;ACL LOG RESET");
        admin.call("CONFIG", "SET", "notify-keyspace-events", "");
        client.close();
        admin.close();
        neighbour.close();
    }

    private static String numbered(String template) {
        return IntStream.range(0, LENGTH)
                .mapToObj(i -> template.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(";"));
    }

    /** Sends commands that are separated by semicolons in one write. */
    private static void send(RawClient to, String commands) throws IOException {
        StringBuilder requests = new StringBuilder();
        for (String command : commands.split(";", -1)) {
            requests.append(RawClient.request(command.split(" ", -1)));
        }
        to.send(requests.toString());
    }

    private static List<String> replies(RawClient from, int count) throws IOException {
        List<String> replies = new ArrayList<>();
        while (replies.size() < count) {
            replies.add(from.reply());
        }
        return replies;
    }

    private static List<String> pipeline(RawClient to, String commands) throws IOException {
        send(to, commands);
        return replies(to, commands.split(";", -1).length);
    }

    /** Returns the replies, with each error reduced to its code. */
    private static String brief(RawClient to, String commands) throws IOException {
        return pipeline(to, commands).stream()
                .map(reply -> reply.startsWith("-") ? reply.split(" ", -1)[0] : reply.replaceFirst("^\\$[0-9]+", ""))
                .map(String::strip)
                .collect(Collectors.joining(" "));
    }

    /**
     * Repeats a pipeline until the action has interrupted one of its runs, which a stalled machine can prevent. The
     * statistics are those of the last attempt.
     */
    private List<String> interrupted(String commands, Action action) throws IOException {
        List<String> last = new ArrayList<>();
        IN_RUN.set(action);
        Await.await("a run is interrupted", () -> {
            STEPS_TO_SKIP.set(4);
            admin.call("CONFIG", "RESETSTAT");
            last.clear();
            last.addAll(pipeline(client, commands));
            return IN_RUN.get() == null;
        });
        return last;
    }

    private long number(String section, String regex) throws IOException {
        String info = admin.call("INFO", section);
        Matcher found = Pattern.compile(regex).matcher(info);
        assertTrue(found.find(), info);
        return Long.parseLong(found.group(1));
    }

    /** The number of finished GETs, which during an interruption is the index of the one in progress. */
    private int finishedGets() throws IOException {
        return (int) number("commandstats", "cmdstat_get:calls=([0-9]+)");
    }

    @Test
    void commandsOfAnyTypeShareARun() throws IOException {
        String commands = numbered("SET s# v;GET k#;HSET h# f v;SADD m# a;DEL d#;EXISTS k# other");
        Await.await("most commands do not read the clock", () -> {
            CLOCK_READS.set(0);
            pipeline(client, commands);
            return CLOCK_READS.get() < 6 * LENGTH / 2;
        });
    }

    @Seeded(runs = 10)
    void repliesStatisticsAndEventsEqualThoseOfSingleCommands(long seed) throws IOException {
        Random random = new Random(seed);
        List<String> commands = new ArrayList<>();
        while (commands.size() < 400) {
            String template = COMMANDS.get(random.nextInt(random.nextInt(4) == 0 ? COMMANDS.size() : 21));
            commands.add(Pattern.compile("#").matcher(template).replaceAll(digit -> "" + random.nextInt(8)));
        }
        commands.addAll(List.of("EXEC", "SELECT 0"));
        // An expired key may be deleted in the background, which would change the order of the events.
        pipeline(admin, "DEBUG SET-ACTIVE-EXPIRE 0;CONFIG SET notify-keyspace-events KAmn");
        pipeline(neighbour, "PSUBSCRIBE *");
        List<String> single = observe(commands);
        List<String> pipelined = observe(List.of(String.join(";", commands)));
        admin.call("DEBUG", "SET-ACTIVE-EXPIRE", "1");
        assertEquals(single, pipelined);
    }

    /** Returns the replies to some pipelines, the counters that they leave, and their keyspace notifications. */
    private List<String> observe(List<String> pipelines) throws IOException {
        pipeline(admin, "FLUSHALL;CONFIG RESETSTAT");
        List<String> seen = new ArrayList<>();
        for (String commands : pipelines) {
            seen.addAll(pipeline(client, commands));
        }
        admin.call("INFO", "commandstats", "errorstats", "stats")
                .lines()
                .filter(line -> line.matches("(cmdstat_|errorstat_|keyspace_(hits|misses)|total_(commands|error)).*"))
                .forEach(line -> seen.add(line.replaceAll("usec[a-z_]*=[0-9.]+", "")));
        client.call("PUBLISH", "marker", "finished");
        for (String event = neighbour.reply(); !event.endsWith("finished\r\n"); event = neighbour.reply()) {
            seen.add(event);
        }
        return seen;
    }

    @Test
    void aCommandThatMustWaitIsRetriedAndCountedOnce() throws IOException {
        List<String> replies = interrupted(numbered("GET k#"), () -> {
            throw WouldBlockException.INSTANCE;
        });
        assertEquals(Collections.nCopies(LENGTH, VALUE), replies);
        assertEquals(LENGTH, finishedGets());
        assertEquals(LENGTH, number("stats", "keyspace_hits:([0-9]+)"));
    }

    @Test
    void checksThePermissionsOfEachCommand() throws IOException {
        pipeline(admin, "ACL SETUSER limited reset on nopass ~k* +get +set +acl");
        assertEquals(
                "+OK v v -NOPERM v v -NOPERM v +OK +OK +OK -NOPERM",
                brief(
                        client,
                        "AUTH limited any;GET k1;GET k2;GET other;GET k3;GET k4;STRLEN k5;GET k6;SET k1 w;SET k2 w;"
                                + "ACL SETUSER limited -set;SET k3 w"));
        assertEquals(3, number("stats", "total_error_replies:([0-9]+)"));
        assertEquals(1, number("stats", "acl_access_denied_key:([0-9]+)"));
    }

    @Test
    void aPermissionThatIsRevokedDuringARunAppliesToTheNextCommand() throws IOException {
        pipeline(admin, "ACL SETUSER revoked reset on nopass ~* +get");
        pipeline(client, "AUTH revoked any");
        AtomicInteger running = new AtomicInteger();
        List<String> replies = interrupted(numbered("GET k#"), () -> {
            running.set(finishedGets());
            admin.call("ACL", "SETUSER", "revoked", "-get");
        });
        for (int i = 0; i < LENGTH; i++) {
            assertTrue(replies.get(i).startsWith(i <= running.get() ? VALUE : "-NOPERM"), i + " in " + replies);
        }
    }

    @Test
    void anAdmittedReadOrDeletionAdmitsNoOtherWrite() throws IOException {
        assertEquals(
                "+OK +OK +OK v v -NOREPLICAS v",
                brief(client, "SET a 1;SET b 1;CONFIG SET min-replicas-to-write 1;GET k1;GET k2;DEL k3;GET k3"));
        pipeline(admin, "CONFIG SET min-replicas-to-write 0 maxmemory 1");
        assertEquals(":1 :1 -OOM :1", brief(client, "DEL k1;DEL k2;SET k3 w;DEL k4"));
    }

    /**
     * A write to a tracked key has a batch of its own, which the next command commits after its own admission. The
     * server is a new one, because the shared one may still be freeing the keys of other tests.
     */
    @Test
    void anAdmissionDoesNotOutliveItsBatch() throws IOException {
        try (RunningServer empty = RunningServer.start("--engine", "memory", "--wal", "no");
                RawClient tracking = empty.connect()) {
            long emptyBytes = Long.parseLong(Await.field(tracking.call("INFO", "memory"), "used_memory_dataset"));
            pipeline(tracking, "HELLO 3;CLIENT TRACKING ON NOLOOP;CONFIG SET maxmemory " + (emptyBytes + 1000));
            for (int i = 0; i < 20; i++) { // The first rounds may be too slow for runs.
                pipeline(tracking, "DEL large a b;GET large");
                List<String> replies = pipeline(tracking, "SET large " + "v".repeat(1800) + ";SET a v;SET b v");
                assertTrue(replies.get(0).equals(OK) && replies.get(2).startsWith("-OOM"), replies::toString);
            }
        }
    }

    @Test
    void aPauseHoldsTheWritesThatFollowARun() throws IOException {
        send(client, "SET a 1;SET b 1;CLIENT PAUSE 10000000 WRITE;GET k1;GET k2;SET k3 w;SET k4 w;GET k4");
        assertEquals(List.of(OK, OK, OK, VALUE, VALUE), replies(client, 5));
        assertEquals(VALUE, admin.call("GET", "k3"));
        assertFalse(client.isAnswered());
        admin.call("CLIENT", "UNPAUSE");
        assertEquals(List.of(OK, OK, "$1\r\nw\r\n"), replies(client, 3));
    }

    private static String invalidation(String key) {
        return ">2\r\n$10\r\ninvalidate\r\n*1\r\n$" + key.length() + "\r\n" + key + "\r\n";
    }

    @Test
    void tracksEachKeyAndInvalidatesDirectlyAfterAnOwnWrite() throws IOException {
        pipeline(client, "HELLO 3;CLIENT TRACKING ON;" + numbered("GET k#"));
        pipeline(admin, "SET other 1;SET k9 w");
        assertEquals(invalidation("k9"), client.reply());
        send(client, "SET a 1;SET b 1;SET k5 w;SET c 1");
        assertEquals(List.of(OK, OK, OK, invalidation("k5"), OK), replies(client, 5));
    }

    @Test
    void clientCachingAppliesToOneCommand() throws IOException {
        pipeline(client, "HELLO 3;CLIENT TRACKING ON OPTIN;CLIENT CACHING YES;" + numbered("GET k#"));
        assertEquals(1, number("stats", "tracking_total_keys:([0-9]+)"));
    }

    @Test
    void aMonitorThatStartsDuringARunSeesTheFollowingCommands() throws IOException {
        try (RawClient monitor = server.connect()) { // on the event loop of the administrator
            AtomicInteger running = new AtomicInteger();
            interrupted(numbered("GET k#"), () -> {
                running.set(finishedGets());
                monitor.call("MONITOR");
            });
            client.call("ECHO", "end");
            for (int i = running.get() + 1; i < LENGTH; i++) {
                String line = monitor.reply();
                assertTrue(line.endsWith("\"GET\" \"k" + i + "\"\r\n"), i + " in " + line);
            }
        }
    }

    @Test
    void aSlowCommandKeepsItsOwnDuration() throws IOException {
        pipeline(admin, "CONFIG SET slowlog-log-slower-than " + SLOW_MILLIS * 1000 + " latency-monitor-threshold 50");
        AtomicInteger running = new AtomicInteger();
        interrupted(numbered("GET k#"), () -> {
            running.set(finishedGets());
            Thread.sleep(SLOW_MILLIS);
        });
        String slowLog = admin.call("SLOWLOG", "GET", "-1");
        assertTrue(slowLog.contains("\r\nk" + running.get() + "\r\n"), running + " in " + slowLog);
        assertTrue(number("latencystats", "usec_get:.*p99.9=([0-9]+)") >= SLOW_MILLIS * 1000);
        assertTrue(number("commandstats", "cmdstat_get:calls=" + LENGTH + ",usec=([0-9]+)") >= SLOW_MILLIS * 1000);
        assertTrue(admin.call("LATENCY", "HISTOGRAM", "get").contains("calls\r\n:" + LENGTH + "\r\n"));
        assertTrue(admin.call("LATENCY", "LATEST").contains("fast-command"));
    }

    @Test
    void clientListShowsTheLastCommandOfARun() throws IOException {
        String id = client.call("CLIENT", "ID").substring(1).strip();
        pipeline(client, "GET k1;GET k2;STRLEN k3");
        String line = admin.call("CLIENT", "LIST", "ID", id);
        assertTrue(line.contains(" cmd=strlen ") && line.contains(" tot-cmds=4"), line);
    }

    @Test
    void aKeyThatExpiresDuringARunIsMissingFromThenOn() throws IOException {
        pipeline(admin, numbered("EXPIRE k# 100000"));
        AtomicInteger running = new AtomicInteger();
        List<String> replies = interrupted(numbered("GET k#"), () -> {
            running.set(finishedGets());
            CLOCK.stepWall(200_000_000);
        });
        assertEquals(Collections.nCopies(running.get(), VALUE), replies.subList(0, running.get()));
        assertEquals(Collections.nCopies(LENGTH - running.get(), NIL), replies.subList(running.get(), LENGTH));
    }

    @Test
    void aWriteOfARunUsesTheCurrentTime() throws IOException {
        interrupted(numbered("SET k# v EX 100000"), () -> CLOCK.stepWall(200_000_000));
        assertEquals(NIL + VALUE, admin.call("GET", "k0") + admin.call("GET", "k" + (LENGTH - 1)));
    }

    @Test
    void aSubscriberGetsEachOfItsEventsDirectlyAfterTheReply() throws IOException {
        pipeline(client, "HELLO 3;CONFIG SET notify-keyspace-events K$;SUBSCRIBE __keyspace@0__:k2");
        send(client, "SETNX k1 w;SET k2 w;SET k3 w"); // The first has no event, so its batch stays open.
        assertEquals(
                ":+>+",
                replies(client, 4).stream().map(reply -> reply.substring(0, 1)).collect(Collectors.joining()));
    }

    @Test
    void aPushOfARunServesABlockedClientBeforeTheNextCommand() throws IOException {
        send(neighbour, "BLPOP list 0");
        admin.await("clients", "blocked_clients:1");
        assertEquals(":1 :1 :1", brief(client, "RPUSH other a;RPUSH list a;RPUSH list b"));
        assertTrue(neighbour.reply().endsWith("\r\na\r\n"));
    }

    /** Each command of a run takes longer than an iteration may, and the first one lets a neighbour send a request. */
    @Test
    void slowCommandsOfARunYieldToOtherClients() throws IOException {
        AtomicInteger steps = new AtomicInteger();
        STEPS_TO_SKIP.set(0);
        IN_RUN.set(new Action() {
            @Override
            public void run() throws IOException, InterruptedException {
                if (steps.getAndIncrement() == 0) {
                    send(neighbour, "INCR n");
                }
                Thread.sleep(3);
                IN_RUN.set(this);
            }
        });
        Await.await("a run is interrupted early", () -> {
            steps.set(0);
            pipeline(client, "DEL n");
            pipeline(client, numbered("INCR n"));
            return steps.get() > 0
                    && Integer.parseInt(neighbour.reply().substring(1).strip()) < LENGTH / 2;
        });
    }

    /** The pipeline accumulates during the sleep, so that its record is too large for the link to apply. */
    @Test
    void aReplicaCountsAndShowsEachCommandOfARun() throws IOException {
        try (RunningServer primary = RunningServer.start("--engine", "memory");
                RunningServer replica =
                        RunningServer.start("--engine", "memory", "--replicaof", "127.0.0.1 " + primary.port());
                RawClient writer = primary.connect();
                RawClient reader = replica.connect();
                RawClient monitor = replica.connect()) {
            reader.await("replication", "master_link_status:up");
            monitor.call("MONITOR");
            send(writer, "DEBUG SLEEP 0.05;" + numbered("SET k# " + "v".repeat(1000) + ";HSET h# f v"));
            for (int i = 0; i < LENGTH; ) {
                i += monitor.reply().contains("\"HSET\" \"h" + i + "\"") ? 1 : 0;
            }
            String counts = reader.call("INFO", "commandstats");
            assertTrue(counts.contains("_set:calls=" + LENGTH + ",") && counts.contains("_hset:calls=" + LENGTH + ","));
        }
    }

    private static int slot(String key) {
        return KeySlot.of(key.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void redirectsEachCommandByItsOwnKeys() throws IOException {
        String other = "b".repeat(40);
        FixedCluster cluster = new FixedCluster();
        try (RunningServer node = RunningServer.inCluster(slots -> cluster, "--engine", "memory", "--wal", "no");
                RawClient wire = node.connect()) {
            cluster.know(other, 1);
            cluster.own(0, 16_383, FixedCluster.OWN_ID);
            pipeline(wire, "SET a v;SET {leaving}1 v");
            cluster.own(slot("moved"), slot("moved"), other);
            cluster.own(slot("coming"), slot("coming"), other);
            cluster.importFrom(slot("coming"), other);
            cluster.migrate(slot("leaving"), other);
            for (int i = 0; i < 20; i++) { // The first rounds may be too slow for runs.
                assertEquals(
                        "v v -MOVED v v -ASK v -CROSSSLOT +OK -MOVED +OK $-1 -MOVED",
                        brief(
                                wire,
                                "GET a;GET a;GET moved;GET a;GET {leaving}1;GET {leaving}2;GET a;MGET a b;SET b v;"
                                        + "SET moved v;ASKING;GET coming;GET coming"));
            }
        }
    }
}
