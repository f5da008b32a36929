package io.cairn.replication.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Phase;
import io.cairn.replication.EngineNode;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.StreamMessages;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import io.cairn.testing.MemoryTempDir;
import io.cairn.wal.Region;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the replica's side of the replication protocol on one thread, with the test acting as the primary. */
class ReplicaLinkTest {
    private static final String MARK = "m".repeat(40);
    private static final String PRIMARY = "f".repeat(40);

    /** Enough of the stream to make a replica that lacks it far behind. */
    private static final String WRITES = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$300000\r\n" + "v".repeat(300_000) + "\r\n";

    private final SimpleCommands commands = new SimpleCommands();
    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final Queue<Runnable> onLink = new ArrayDeque<>();
    private final Queue<Runnable> onSnapshot = new ArrayDeque<>();
    private final StringBuilder sent = new StringBuilder();

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    private Engine engine;
    private ReplicaLink link;
    private CatchUp catchUp;
    private PromotionGuard promotion;
    private final Queue<Connector.Events> queries = new ArrayDeque<>();
    private long logBytesMax = 1L << 30;
    private int pauses;
    private Connector.@Nullable Events connection;

    @BeforeEach
    void open() throws IOException {
        engine = Engine.open(EngineOptions.defaults(directory).withClock(TestClock.following(clock::get)), commands);
        Supplier<ReplicationSettings> settings = () -> new ReplicationSettings(
                1,
                null,
                null,
                null,
                60_000,
                10_000,
                true,
                logBytesMax,
                16,
                null,
                false,
                0,
                0,
                false,
                2_000,
                false,
                true);
        catchUp = new CatchUp(engine);
        promotion = new PromotionGuard(engine);
        link = new ReplicaLink(
                "primary",
                1,
                Intent.CHOSEN,
                false,
                new LinkContext(
                        engine,
                        commands,
                        new CommittableBatch(engine.context(), true),
                        new Network(),
                        onSnapshot::add,
                        settings,
                        () -> 0,
                        new StreamMessages()),
                new Voter(new EngineNode(engine, () -> QuorumSettings.DEFAULTS), VoterState.NONE),
                catchUp,
                promotion,
                reason -> {});
    }

    @AfterEach
    void close() throws IOException {
        link.stop();
        run();
        engine.close();
    }

    private void run() {
        for (Runnable task = onLink.poll(); task != null; task = onLink.poll()) {
            task.run();
        }
    }

    /** Answers; returns what the link has sent since. */
    private String answer(String bytes) {
        sent.setLength(0);
        Connector.Events open = connection;
        assertNotNull(open);
        open.received(ByteBuffer.wrap(bytes.getBytes(ISO_8859_1)));
        open.settled();
        run();
        return sent.toString();
    }

    /** Connects and answers everything up to PSYNC. */
    private String synchronize(String info) {
        clock.addAndGet(10_000);
        link.tick();
        run();
        String introduction = answer("+PONG\r\n");
        int answers = introduction.split("REPLCONF", -1).length - 1;
        return answer("+OK\r\n".repeat(answers)
                + (introduction.contains("INFO") ? "$" + info.length() + "\r\n" + info + "\r\n" : ""));
    }

    private static String psync(String id, long offset) {
        return ISO_8859_1
                .decode(Handshake.command("PSYNC", id, Long.toString(offset)))
                .toString();
    }

    private static String snapshot() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        RdbWriter writer = new RdbWriter(RdbOutput.to(bytes), RdbWriteOptions.STREAM);
        writer.header(new RdbHeader(0, 0, null));
        writer.string(0, "key".getBytes(ISO_8859_1), -1, "value".getBytes(ISO_8859_1));
        writer.finish();
        return bytes.toString(ISO_8859_1);
    }

    private void write() {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.get(), 0, "SET", "own", "1");
        batch.commit();
    }

    private void follow() {
        engine.follow();
        link.start();
        run();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completeSnapshotIsInstalledEvenIfTheConnectionClosed(boolean withMark) throws IOException {
        follow();
        synchronize("");
        String snapshot = snapshot();
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n"
                + (withMark ? "$EOF:" + MARK + "\r\n" + snapshot + MARK : "$" + snapshot.length() + "\r\n" + snapshot));
        cut();
        assertEquals(LinkState.TRANSFER, link.state());
        onSnapshot.remove().run();
        run();
        assertEquals(1, link.statistics().fullResyncs());
        assertEquals(PRIMARY, engine.identity().id());
        assertEquals(psync(PRIMARY, 5001), synchronize(""));
        answer("+CONTINUE\r\n");
        assertEquals(LinkState.CONNECTED, link.state());
    }

    /** The link thread can see a new link before the thread that has created it starts it. */
    @Test
    void aTickBeforeTheStartOpensNoConnection() {
        link.tick();
        link.start();
        link.tick();
        assertEquals(LinkState.CONNECT, link.state());
        run();
        assertEquals(LinkState.HANDSHAKE, link.state());
        assertEquals("*1\r\n$4\r\nPING\r\n", sent.toString());
    }

    @Test
    void incompleteSnapshotIsDiscarded() throws IOException {
        write();
        String id = engine.identity().id();
        follow();
        synchronize("");
        String snapshot = snapshot();
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n$EOF:" + MARK + "\r\n" + snapshot + MARK.substring(1));
        cut();
        assertEquals(LinkState.CONNECT, link.state());
        onSnapshot.remove().run();
        run();
        assertEquals(0, link.statistics().fullResyncs());
        assertEquals(id, engine.identity().id());
    }

    /** Each question costs the primary a snapshot. */
    @Test
    void waitsForDiskSpaceBeforeRequestingAnotherSnapshot() throws IOException {
        follow();
        synchronize("");
        long length = 1L << 60;
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n$" + length + "\r\n");
        assertEquals(LinkState.CONNECT, link.state());
        assertEquals(length, link.neededBytes());
        assertEquals(0, onSnapshot.size());
        clock.addAndGet(60_000);
        link.tick();
        assertEquals(LinkState.CONNECT, link.state());
        clock.addAndGet(600_000); // the primary may have less by now
        synchronize("");
        assertEquals(0, link.neededBytes());
        engine.janitor().freeSpace().minFreeBytes(length);
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n");
        assertEquals(LinkState.CONNECT, link.state());
        assertEquals(1, link.neededBytes());
        engine.janitor().freeSpace().minFreeBytes(0);
        synchronize("");
        String snapshot = snapshot();
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n$" + snapshot.length() + "\r\n" + snapshot);
        onSnapshot.remove().run();
        run();
        assertEquals(1, link.statistics().fullResyncs());
    }

    private void offer(String snapshot) {
        synchronize("");
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n$" + snapshot.length() + "\r\n" + snapshot);
        onSnapshot.remove().run();
        run();
    }

    /** Advances the clock until the link reconnects, and returns the seconds that this takes. */
    private int secondsToNextAttempt() {
        int seconds = 0;
        for (; link.state() == LinkState.CONNECT; seconds++) {
            clock.addAndGet(1000);
            link.tick();
        }
        return seconds;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REDIS0099",
                "REDIS0060\310",
                "VALKEY081\27\1k",
                "REDIS0014\7\1k\201module-1",
                "REDIS0014\34\1k",
                "REDIS0009\376\77"
            })
    void waitsMinutesAfterASnapshotThatCanNeverBeLoaded(String unloadable) throws IOException {
        follow();
        offer(unloadable);
        assertNotNull(link.rejection());
        assertEquals(300, secondsToNextAttempt());
        offer(snapshot());
        assertEquals(LinkState.CONNECTED, link.state());
        assertNull(link.rejection());
    }

    @Test
    void doublesTheDelayAfterEachCorruptSnapshot() {
        follow();
        List<Integer> delays = new ArrayList<>();
        for (int attempt = 0; attempt < 10; attempt++) {
            offer("REDIS0009\310");
            delays.add(secondsToNextAttempt());
        }
        assertEquals(List.of(2, 3, 5, 10, 20, 40, 80, 160, 300, 300), delays);
    }

    /** A real Redis takes one id, and would fork for a snapshot if it were the wrong one. */
    @Test
    void sendsPsyncWithAnIdThatThePrimaryShares() {
        write();
        long next = engine.offset() + 1;
        String first = engine.identity().id();
        engine.follow();
        engine.promote();
        String second = engine.identity().id();
        engine.follow();
        engine.promote();
        String third = engine.identity().id();
        follow();
        assertEquals(psync(second, next), synchronize(history(PRIMARY, second, next)));
        cut();
        assertEquals(psync(third, next), synchronize(history(third, first, next)));
        cut();
        assertEquals(psync(first, next), synchronize("nothing that helps\r\n"), "the last byte was written under it");
    }

    /** INFO replication of a primary whose former id is valid for all bytes before {@code second}. */
    private static String history(String id, String former, long second) {
        return "# Replication\r\nmaster_replid:" + id + "\r\nmaster_replid2:" + former + "\r\nsecond_repl_offset:"
                + second + "\r\nrepl_backlog_first_byte_offset:1\r\n";
    }

    private void cut() {
        Connector.Events open = connection;
        assertNotNull(open);
        open.closed("cut");
        run();
    }

    @Test
    void announcesNoAlternativeIdsIfThereAreNone() {
        write();
        engine.follow();
        engine.promote();
        write();
        follow();
        clock.addAndGet(10_000);
        link.tick();
        run();
        String introduction = answer("+PONG\r\n");
        assertTrue(introduction.contains("psync2"), introduction);
        assertFalse(introduction.contains("id:"), introduction);
    }

    /** What follows the common point is a message: no earlier rows are needed to go back. */
    @Test
    void rewindsToTheLastOffsetSharedWithThePrimary() {
        write();
        String id = engine.identity().id();
        long common = engine.offset();
        message();
        follow();
        assertEquals("", synchronize(history(PRIMARY, id, common + 1)));
        assertEquals(LinkState.REWIND, link.state());
        link.tick();
        onSnapshot.remove().run();
        run();
        assertEquals(common, engine.offset());
        assertEquals(psync(id, common + 1), synchronize(history(PRIMARY, id, common + 1)));
        answer("+CONTINUE " + PRIMARY + "\r\n");
        assertEquals(1, link.statistics().partialResyncs());
    }

    /** Its backlog begins later, or the rows are of behind that point: a snapshot will be sent anyway. */
    @Test
    void doesNotRewindIfPartialResyncIsImpossible() {
        write();
        String id = engine.identity().id();
        long common = engine.offset();
        write();
        long next = engine.offset() + 1;
        follow();
        String late = history(PRIMARY, id, common + 1).replace("byte_offset:1\r", "byte_offset:" + next + "\r");
        assertEquals(psync(id, next), synchronize(late));
        cut();
        assertEquals("", synchronize(history(PRIMARY, id, common + 1)));
        onSnapshot.remove().run();
        run();
        assertEquals(psync(id, next), synchronize(history(PRIMARY, id, common + 1)));
    }

    @Test
    void savesUnreplicatedWritesThatThePrimarysBacklogDoesNotReach() throws IOException {
        write();
        String id = engine.identity().id();
        long common = engine.offset();
        write();
        long end = engine.offset();
        follow();
        synchronize(history(PRIMARY, id, common + 1).replace("byte_offset:1\r", "byte_offset:4000\r"));
        fullResync(PRIMARY);
        assertEquals(Map.of((common + 1) + "-" + end + "-" + id + ".resp", 1), savedWrites());
    }

    /** Redis reports its former replication id only in INFO. */
    @Test
    void savesTheMostRecentWritesIfThePrimaryRefusesInfo() throws IOException {
        write();
        write();
        String name =
                "unverified-1-" + engine.offset() + "-" + engine.identity().id() + ".resp";
        follow();
        synchronizeWithoutInfo("+OK");
        fullResync(PRIMARY);
        assertEquals(Map.of(name, 2), savedWrites());
    }

    @Test
    void savesNothingIfTheSnapshotContinuesItsOwnHistory() throws IOException {
        write();
        follow();
        synchronizeWithoutInfo("+OK");
        fullResync(engine.identity().id());
        assertEquals(Map.of(), savedWrites());
    }

    /** Cairn also reports its replication ids in reply to REPLCONF. */
    @Test
    void findsTheDivergenceFromACairnPrimaryWithoutInfo() throws IOException {
        write();
        String id = engine.identity().id();
        long common = engine.offset();
        write();
        Map<String, Integer> lost = Map.of((common + 1) + "-" + engine.offset() + "-" + id + ".resp", 1);
        follow();
        String ids = "+OK " + PRIMARY + " " + id + ":" + common + " json-dialects= protocol=2";
        synchronizeWithoutInfo(ids);
        assertEquals(LinkState.REWIND, link.state());
        onSnapshot.remove().run();
        run();
        assertEquals(lost, savedWrites());
        synchronizeWithoutInfo(ids); // there is no checkpoint to roll back to
        fullResync(PRIMARY);
        assertEquals(lost, savedWrites());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " json-dialects="})
    void refusesAPrimaryWithoutAProtocolNumberByName(String fields) {
        follow();
        synchronizeWithoutInfo("+OK " + PRIMARY + fields);
        String refusal = String.valueOf(link.refusal());
        assertTrue(refusal.matches("primary .*:\\d+ runs .*upgrade it to release 2.0 first.*"), refusal);
    }

    @Test
    void followsAPrimaryOfALaterProtocolAndIgnoresItsFields() {
        follow();
        synchronizeWithoutInfo("+OK " + PRIMARY + " json-dialects= protocol=3 later=field");
        assertEquals(LinkState.PSYNC, link.state());
    }

    private void synchronizeWithoutInfo(String lastReplconfReply) {
        clock.addAndGet(10_000);
        link.tick();
        run();
        int answers = answer("+PONG\r\n").split("REPLCONF", -1).length - 1;
        answer("+OK\r\n".repeat(answers - 1) + lastReplconfReply + "\r\n-NOPERM no permissions to run 'info'\r\n");
    }

    private void fullResync(String id) throws IOException {
        String snapshot = snapshot();
        answer("+FULLRESYNC " + id + " 5000\r\n$" + snapshot.length() + "\r\n" + snapshot);
        onSnapshot.remove().run();
        run();
        assertEquals(1, link.statistics().fullResyncs());
    }

    /** The number of SET commands in each file of saved writes. */
    private Map<String, Integer> savedWrites() throws IOException {
        Map<String, Integer> writes = new HashMap<>();
        try (Stream<Path> files = Files.list(Files.createDirectories(directory.resolve("cut-off")))) {
            for (Path file : files.toList()) {
                writes.put(file.getFileName().toString(), Files.readString(file).split("\nSET\r", -1).length - 1);
            }
        }
        return writes;
    }

    private void message() {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        batch.begin(clock.get());
        batch.logOutOfBand("PUBLISH".getBytes(ISO_8859_1), "channel".getBytes(ISO_8859_1), "x".getBytes(ISO_8859_1));
        batch.commit();
    }

    /** Connects to a primary that answers heartbeats, and is ahead by the given number of bytes. */
    private void continueWithHeartbeats(long aheadBytes) {
        secondsToNextAttempt();
        run();
        StringBuilder answers = new StringBuilder();
        for (String command : answer("+PONG\r\n").substring(1).split("\\*", -1)) {
            answers.append(
                    command.contains("heartbeats")
                            ? "+HEARTBEAT " + (engine.offset() + aheadBytes) + "\r\n"
                            : "+OK\r\n");
        }
        answer(answers.toString());
        answer("+CONTINUE\r\n");
        assertEquals(LinkState.CONNECTED, link.state());
    }

    private String heartbeat(long ageMillis, long aheadBytes) {
        long asked = engine.clock().monotonicMillis() - ageMillis;
        return "+HEARTBEAT " + asked + " " + (engine.offset() + aheadBytes) + "\r\n";
    }

    /** Lets time pass without input until the link gives up its connection, and returns how long that takes. */
    private long millisToTimeout() {
        long millis = 0;
        for (; link.state() != LinkState.CONNECT; millis += 100) {
            clock.addAndGet(100);
            link.tick();
        }
        return millis;
    }

    @Test
    void replicaIsFarBehindFromTheHandshakeUntilItsDataIsRecent() {
        follow();
        continueWithHeartbeats(2L * WRITES.length());
        assertTrue(catchUp.isFarBehind());
        assertEquals(-1, catchUp.ageMillis());
        assertEquals(2L * WRITES.length(), catchUp.bytesLeft());
        clock.addAndGet(20_000);
        answer(WRITES + heartbeat(6_000, 3L * WRITES.length()));
        answer(WRITES);
        assertTrue(catchUp.isFarBehind(), "the primary has written more since the handshake");
        assertEquals(20_000, catchUp.ageMillis());
        answer(WRITES);
        assertTrue(catchUp.isFarBehind());
        answer(heartbeat(0, 0));
        assertFalse(catchUp.isFarBehind());
        assertEquals(0, catchUp.ageMillis());
    }

    @Test
    void engineCatchesUpFromItsStartForAsLongAsABacklogArrives() {
        Supplier<Phase> phase = () -> engine.context().phases().priorities().phase();
        engine.follow();
        catchUp.open();
        assertEquals(Phase.CATCHING_UP, phase.get());
        catchUp.unlinked(false);
        assertEquals(Phase.CATCHING_UP, phase.get(), "a link that is replaced tells nothing about the primary");

        follow();
        continueWithHeartbeats(0);
        assertEquals(Phase.NORMAL, phase.get());
        answer(heartbeat(0, WRITES.length()));
        assertEquals(Phase.CATCHING_UP, phase.get());
        cut();
        assertEquals(Phase.NORMAL, phase.get());
    }

    @Test
    void stateOfBeingFarBehindOutlastsTheLinkAndTheProcessButNotAPromotion() {
        follow();
        continueWithHeartbeats(WRITES.length());
        cut();
        CatchUp restarted = new CatchUp(engine);
        restarted.open();
        assertTrue(catchUp.isFarBehind() && restarted.isFarBehind());
        catchUp.reset();
        restarted.open();
        assertFalse(catchUp.isFarBehind() || restarted.isFarBehind());
    }

    @Test
    void steadyLoadEndsTheStateForGoodAlthoughTheReplicaNeverHasEverything() {
        follow();
        continueWithHeartbeats(WRITES.length());
        for (int second = 0; second < 30; second++) {
            answer(heartbeat(second < 3 ? 0 : 7_000 * (second % 2), 2L * WRITES.length()));
            clock.addAndGet(1000);
            answer(WRITES);
            assertFalse(catchUp.isFarBehind(), "second " + second);
            assertTrue(catchUp.primaryOffset() > engine.offset());
        }
    }

    @Test
    void linkThatIsTooSlowFirstDelaysAHandoverAndThenIsFarBehind() {
        follow();
        continueWithHeartbeats(0);
        clock.addAndGet(3_000);
        answer(heartbeat(0, 100L * WRITES.length()));
        assertTrue(catchUp.isLagging() && !catchUp.isFarBehind());
        clock.addAndGet(8_000);
        answer(WRITES);
        assertTrue(catchUp.isFarBehind());
    }

    @Test
    void neitherABriefReconnectNorTheLossOfThePrimaryMakesAReplicaFarBehind() {
        follow();
        continueWithHeartbeats(0);
        cut();
        continueWithHeartbeats(WRITES.length());
        assertFalse(catchUp.isFarBehind());
        answer(WRITES);
        cut();
        clock.addAndGet(3_600_000);
        continueWithHeartbeats(100); // a sick primary cannot send its last bytes
        assertFalse(catchUp.isLagging());
        assertTrue(catchUp.ageMillis() > 3_600_000);
    }

    @Test
    void writesJustBeforeThePrimaryFreezesDoNotMakeAReplicaFarBehind() {
        follow();
        continueWithHeartbeats(0);
        clock.addAndGet(500);
        answer(WRITES);
        clock.addAndGet(12_000);
        answer(""); // the end of a connection completes a read without data
        assertFalse(catchUp.isLagging());
    }

    @Test
    void replicaThatHasPausedReadingDelaysAHandover() {
        logBytesMax = 1000;
        follow();
        continueWithHeartbeats(0);
        for (int i = 0; i < 100 && !link.isReadingPaused(); i++) {
            answer(WRITES);
        }
        assertTrue(link.isReadingPaused());
        assertFalse(catchUp.isLagging());
        clock.addAndGet(3_000);
        link.tick();
        assertTrue(catchUp.isLagging() && !catchUp.isFarBehind());
    }

    @Test
    void replicaOfAPrimaryWithoutHeartbeatsIsCurrentAtTheOffsetOfTheHandshake() {
        follow();
        synchronize("master_repl_offset:" + WRITES.length() + "\r\n");
        answer("+CONTINUE\r\n");
        assertTrue(catchUp.isFarBehind());
        clock.addAndGet(30_000);
        answer(WRITES);
        assertFalse(catchUp.isFarBehind());
        assertEquals(60_100, millisToTimeout(), "such a primary pings only every ten seconds");
        assertFalse(sent.toString().contains("HEARTBEAT"));
    }

    /** Completes a full resync from Redis at offset 0, which takes 15 seconds. */
    private void resyncSlowly() throws IOException {
        follow();
        synchronize(infoAt(PRIMARY, 0));
        answer("+FULLRESYNC " + PRIMARY + " 0\r\n$" + snapshot().length() + "\r\n" + snapshot());
        clock.addAndGet(15_000);
        onSnapshot.remove().run();
        run();
        assertEquals(LinkState.CONNECTED, link.state());
        assertTrue(catchUp.isCatchingUp());
    }

    private static String infoAt(String id, long offset) {
        return history(id, "0".repeat(40), -1) + "master_repl_offset:" + offset + "\r\n";
    }

    private void answerQuery(long offset) {
        String info = infoAt(PRIMARY, offset);
        answerQuery("$" + info.length() + "\r\n" + info + "\r\n");
    }

    private void answerQuery(String reply) {
        link.tick();
        link.tick();
        assertEquals(1, queries.size());
        Connector.Events query = queries.remove();
        query.connected(new Channel());
        for (byte each : reply.getBytes(ISO_8859_1)) {
            query.received(ByteBuffer.wrap(new byte[] {each}));
        }
        query.closed("closed");
    }

    @Test
    void replicaOfRedisCatchesUpUntilItReachesAQueriedOffsetPromptly() throws IOException {
        resyncSlowly();
        answerQuery(2L * WRITES.length());
        assertTrue(catchUp.isFarBehind());
        assertEquals(2L * WRITES.length(), catchUp.bytesLeft());
        clock.addAndGet(8_000);
        answer(WRITES + WRITES);
        assertTrue(catchUp.isFarBehind(), "the primary may have buffered more meanwhile");
        answerQuery(3L * WRITES.length());
        for (int i = 0; i < 5; i++) {
            clock.addAndGet(500);
            answer(WRITES);
            link.tick();
            assertFalse(catchUp.isFarBehind());
            assertTrue(queries.isEmpty());
        }
    }

    @Test
    void replicaOfAnIdleRedisIsCurrentAfterOneQuery() throws IOException {
        resyncSlowly();
        answerQuery(0);
        assertFalse(catchUp.isCatchingUp());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-NOPERM no\r\n", "$x\r\n", "$20\r\nmaster_repl_offset:9\r\n"})
    void replicaIsAssumedToBeCurrentIfTheQueryFails(String reply) throws IOException {
        resyncSlowly();
        answerQuery(reply);
        assertFalse(catchUp.isCatchingUp());
        assertEquals(LinkState.CONNECTED, link.state());
    }

    private void recordPromotion() {
        PromotionGuard before = new PromotionGuard(engine);
        before.restarted("Primary", 1);
        before.demoted("later", 2);
        before.promoting();
    }

    @Test
    void promotedNodeFollowsItsFormerPrimaryOnlyIfThatHasAllWrites() {
        write();
        long first = engine.offset();
        write();
        String id = engine.identity().id();
        recordPromotion();
        promotion.restarted("primary", 1);
        follow();
        String forked = history(PRIMARY, id, first + 1) + "master_repl_offset:9000\r\n";
        for (String info : List.of("", infoAt(PRIMARY, 0), infoAt(PRIMARY, 9000), infoAt(id, first), forked)) {
            String request = synchronize(info);
            assertFalse(request.contains("PSYNC"), info);
            assertEquals(LinkState.CONNECT, link.state(), info);
            assertTrue(String.valueOf(link.refusal()).matches(".*REPLICAOF NO ONE.*REPLICAOF primary 1"));
        }
        assertTrue(synchronize(infoAt(id, engine.offset())).contains("PSYNC"));
        answer("+CONTINUE\r\n");
        assertNull(link.refusal());
        assertFalse(Files.exists(directory.resolve("PROMOTED")));
    }

    @Test
    void messagesAfterAPromotionAreNoReasonToRefuse() throws IOException {
        write();
        long written = engine.offset();
        message();
        recordPromotion();
        promotion.restarted("later", 2);
        assertTrue(promotion.isGuarded());
        assertTrue(promotion.permits(engine.identity(), written));
    }

    @Test
    void recordOfAPromotionAppliesToAnotherPrimaryOnlyIfItIsCorrupt() throws IOException {
        recordPromotion();
        Path file = directory.resolve("PROMOTED");
        byte[] intact = Files.readAllBytes(file);
        for (int i = 0; i < intact.length; i++) {
            byte[] flipped = intact.clone();
            flipped[i] ^= 1;
            for (byte[] corrupt : List.of(flipped, Arrays.copyOf(intact, i))) {
                Files.write(file, corrupt);
                promotion.restarted("other", 1);
                assertTrue(promotion.isGuarded(), "byte " + i);
            }
        }
        Files.write(file, intact);
        promotion.restarted("other", 1);
        assertFalse(promotion.isGuarded() || Files.exists(file));
    }

    @Test
    void silentLinkAndSilentHandshakeEndAfterTheLinkTimeout() {
        follow();
        continueWithHeartbeats(0);
        clock.addAndGet(30_000);
        link.tick();
        assertEquals(LinkState.CONNECTED, link.state(), "this node has stalled, not its primary");
        answer(heartbeat(0, 0));
        assertEquals(2_100, millisToTimeout());
        assertEquals(4, sent.toString().split("HEARTBEAT", -1).length - 1);
        for (long expected : new long[] {2_100, 4_100, 4_100}) {
            assertEquals(1, secondsToNextAttempt());
            run();
            assertEquals(expected, millisToTimeout());
        }
    }

    @Test
    void invalidAnswerToAHeartbeatClosesTheLink() {
        follow();
        continueWithHeartbeats(0);
        answer("+HEARTBEAT 1 many\r\n");
        assertEquals(LinkState.CONNECT, link.state());
    }

    @Test
    void doublesTheDelayAfterRepeatedFullResyncsThatRedisEnds() throws IOException {
        follow();
        List<Integer> delays = new ArrayList<>();
        for (int attempt = 0; attempt < 10; attempt++) {
            offer(snapshot());
            cut();
            delays.add(secondsToNextAttempt());
        }
        assertEquals(List.of(1, 5, 10, 20, 40, 80, 160, 320, 600, 600), delays);
        assertNotNull(link.failures().advice());
        synchronize("");
        answer("+CONTINUE\r\n");
        assertNull(link.failures().advice());
    }

    @ParameterizedTest
    @ValueSource(strings = {"$ENDOFF:x y 0 1", "$ENDOFF:5", "+FULLRESYNC", "-LOADING", "+OK"})
    void invalidAnnouncementOnTheSecondConnectionEndsTheAttempt(String line) {
        follow();
        synchronize("");
        assertTrue(answer("+DUALCHANNELSYNC\r\n").contains("rdb-channel"));
        assertTrue(answer("+OK\r\n").contains("SYNC"));
        answer("\n" + line + "\r\n");
        assertEquals(LinkState.CONNECT, link.state());
    }

    @Test
    void secondConnectionThatStaysSilentTwiceIsNotRequestedAgain() {
        follow();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertTrue(link.failures().wantsSecondConnection());
            synchronize("");
            answer("+RDBCHANNELSYNC 7\r\n");
            millisToTimeout();
        }
        assertFalse(link.failures().wantsSecondConnection());
    }

    @Test
    void delayAfterFailuresSparesThePartialResyncThatFollowsASecondConnection() {
        ResyncFailures failures = new ResyncFailures();
        for (int attempt = 0; attempt < 2; attempt++) {
            failures.begun(PRIMARY, false, true, true, null);
            failures.installedFromSecondConnection();
            failures.connectionLost(0);
        }
        assertTrue(failures.mayConnect(0));
        assertFalse(failures.acceptsOffer(0));
        assertFalse(failures.mayConnect(0));
        assertTrue(failures.mayConnect(5_000) && failures.acceptsOffer(5_000));
    }

    @Test
    void applyLagOfASpooledStreamDoesNotPauseReading() throws IOException {
        logBytesMax = 1000;
        follow();
        synchronize("");
        Connector.Events main = connection;
        assertNotNull(main);
        answer("+RDBCHANNELSYNC 7\r\n");
        answer("+OK\r\n");
        for (int i = 0; i < 60; i++) {
            main.received(ByteBuffer.wrap(WRITES.getBytes(ISO_8859_1)));
        }
        answer("+FULLRESYNC " + PRIMARY + " 5000\r\n$EOF:" + MARK + "\r\n" + snapshot() + MARK);
        while (!onSnapshot.isEmpty()) {
            onSnapshot.remove().run();
            run();
        }
        link.tick();
        assertTrue(link.spooledBytes() > 0 && catchUp.isFarBehind(), "the socket has its turn first");
        clock.addAndGet(100);
        link.tick();
        assertEquals(5000 + 60L * WRITES.length(), engine.offset());
        assertFalse(catchUp.isFarBehind());
        assertEquals(0, pauses);
    }

    /** One connection at a time, open at once. */
    private final class Network implements Connector {
        @Override
        public void connectBeside(String host, int port, Events events) {
            if (events instanceof OffsetQuery) {
                queries.add(events);
            } else {
                connect(host, port, events);
            }
        }

        @Override
        public void connect(String host, int port, Events events) {
            connection = events;
            onLink.add(() -> events.connected(new Channel()));
        }

        @Override
        public void execute(Runnable task) {
            onLink.add(task);
        }
    }

    private final class Channel implements PeerChannel {
        @Override
        public void send(ByteBuffer bytes) {
            sent.append(ISO_8859_1.decode(bytes));
        }

        @Override
        public void send(Region region) {
            throw new IllegalStateException("a replica sends no log");
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void reading(boolean on) {
            pauses += on ? 0 : 1;
        }

        @Override
        public void close() {}

        @Override
        public void execute(Runnable task) {
            onLink.add(task);
        }

        @Override
        public String remoteHost() {
            return "127.0.0.1";
        }
    }
}
