package io.cairn.replication.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.KeyScan;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.inspect.DirectoryCheck;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksTuning;
import io.cairn.replication.EngineNode;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.StreamMessages;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.chunk.ChunkSource;
import io.cairn.testing.Latin1;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Tier;
import io.cairn.testing.dataset.Dump;
import io.cairn.wal.Region;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;
import org.slf4j.LoggerFactory;

/** Tests the replica's side of a snapshot in chunks on one thread, with the test acting as the primary. */
class ChunkDownloadTest {
    private static final String PRIMARY = "f".repeat(40);
    private static final long OFFSET = 5000;
    private static final int KEYS = 400;
    private static final Pattern REQUEST = Pattern.compile("snapshot-chunks(?::token:(\\S+))?\r\n");
    private static final List<Chunk> CHUNKS = new ArrayList<>();
    private static final List<ChunkPosition> STARTS = new ArrayList<>();
    private static final Dump EXPECTED = new Dump();

    private final SimpleCommands commands = new SimpleCommands();
    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final Queue<Runnable> onLink = new ArrayDeque<>();
    private final Queue<Runnable> onSnapshot = new ArrayDeque<>();
    private final StringBuilder sent = new StringBuilder();

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(ReplicaLink.class.getPackageName());

    @TempDir(factory = MemoryTempDir.class)
    private Path path;

    private Path directory;
    private int crashes;
    private Engine engine;
    private ReplicaLink link;
    private Connector.Events connection;
    private boolean isReading = true;
    private boolean requestsFiles;

    /** Encodes 4 MB of hashes with rows of their own, which make four or more segments. */
    @BeforeAll
    static void encode(@TempDir Path source) throws IOException {
        Random random = new Random(1);
        try (Engine primary = Engine.open(EngineOptions.defaults(source).inMemory(true), new SimpleCommands())) {
            primary.load(sink -> {
                for (int key = 0; key < KEYS; key++) {
                    sink.begin(key % 2, Latin1.bytes("key" + key), 4_000_000_000_000L + key, ValueType.HASH, 20);
                    for (int field = 0; field < 20; field++) {
                        sink.pair(
                                Latin1.bytes("field" + field),
                                Latin1.bytes(String.format(Locale.ROOT, "%500d", random.nextLong())));
                    }
                    sink.end();
                }
            });
            try (Checkpoint checkpoint = primary.checkpoint();
                    ChunkSource chunks = ChunkSource.start(
                            checkpoint, ChunkPosition.START, null, task -> new Thread(task).start(), 2)) {
                checkpoint.drain(EXPECTED);
                for (STARTS.add(ChunkPosition.START); !STARTS.get(CHUNKS.size()).isEnd(); ) {
                    Chunk chunk = chunks.next();
                    STARTS.add(chunk.end(STARTS.get(CHUNKS.size())));
                    CHUNKS.add(chunk);
                }
            }
        }
    }

    @BeforeEach
    void captureLog() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(log);
    }

    @BeforeEach
    void startWithOldData() throws IOException {
        directory = path.resolve("data");
        start(16);
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.get(), 0, "SET", "old", "data");
        batch.commit();
        follow();
    }

    private void start(int databases) throws IOException {
        start(databases, false);
    }

    private void start(int databases, boolean isInMemory) throws IOException {
        EngineOptions options = new EngineOptions(
                directory,
                isInMemory,
                true,
                databases,
                WalOptions.defaults(),
                RocksOptions.small(),
                1 << 20,
                0,
                TestClock.following(clock::get),
                EngineOptions::randomId,
                Limits.DEFAULT);
        engine = Engine.open(options, commands);
    }

    private void follow() {
        engine.follow();
        LinkContext context = new LinkContext(
                engine,
                commands,
                new CommittableBatch(engine.context(), true),
                new Network(),
                onSnapshot::add,
                () -> new ReplicationSettings(
                        1,
                        null,
                        null,
                        null,
                        60_000,
                        10_000,
                        true,
                        16L << 30,
                        16,
                        null,
                        false,
                        0,
                        0,
                        false,
                        60_000,
                        requestsFiles,
                        true),
                () -> 0,
                new StreamMessages());
        Voter voter = new Voter(new EngineNode(engine, () -> QuorumSettings.DEFAULTS), VoterState.NONE);
        link = new ReplicaLink(
                "primary",
                1,
                Intent.CHOSEN,
                false,
                context,
                voter,
                new CatchUp(context.engine()),
                new PromotionGuard(context.engine()),
                reason -> {});
        link.start();
        run(onLink);
    }

    @AfterEach
    void stop() throws IOException {
        link.stop();
        run(onLink);
        run(onSnapshot);
        engine.close();
    }

    /** Stops the node, and makes what a killed process would have left the next data directory. */
    private void kill() throws IOException {
        Path left = path.resolve("crash" + ++crashes);
        LiveDirectory.copy(directory, left);
        stop();
        directory = left;
    }

    private static void run(Queue<Runnable> tasks) {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    private void load() {
        run(onSnapshot);
        run(onLink);
    }

    private void receive(ByteBuffer bytes) {
        connection.received(bytes);
        run(onLink);
    }

    private String answer(String text) {
        sent.setLength(0);
        receive(ByteBuffer.wrap(Latin1.bytes(text)));
        return sent.toString();
    }

    /** Answers the handshake, and returns the index of the chunk that the replica asks for, or -1 for none. */
    private int handshake() {
        clock.addAndGet(10_000);
        link.tick();
        run(onLink);
        String introduction = answer("+PONG\r\n");
        answer("+OK\r\n".repeat(introduction.split("REPLCONF", -1).length - 1) + "-ERR no INFO\r\n");
        Matcher request = REQUEST.matcher(introduction);
        assertTrue(request.find(), introduction);
        String position = request.group(1);
        if (position != null && ChunkPosition.parse(position).isEnd()) {
            return CHUNKS.size();
        }
        return STARTS.stream().map(ChunkPosition::encode).toList().indexOf(position);
    }

    private void announce(String reason) {
        answer("+FULLRESYNC " + PRIMARY + " " + OFFSET + "\r\n\n$CHUNKS:token 1 8400 databases " + reason + "\r\n");
    }

    private void send(int from, int to) {
        for (Chunk chunk : CHUNKS.subList(from, to)) {
            receive(ByteBuffer.wrap(new byte[] {'\n'}));
            receive(chunk.bytes());
        }
    }

    private void begin(int chunks) {
        assertEquals(-1, handshake());
        announce("requested");
        send(0, chunks);
    }

    private void cut() {
        connection.closed("cut");
        run(onLink);
    }

    private void resumeAndComplete(int expectedChunk) throws IOException {
        assertEquals(expectedChunk, handshake());
        assertOldData();
        announce("resumed");
        send(expectedChunk, CHUNKS.size());
        load();
        assertNewData();
    }

    private void assertOldData() {
        assertEquals(1, engine.keyspace().state().allKeys());
    }

    private void assertNewData() throws IOException {
        assertEquals(LinkState.CONNECTED, link.state());
        assertEquals(OFFSET, engine.offset());
        assertEquals(1, engine.keyspace().state().streamDb());
        assertEquals(KEYS / 2, engine.keyspace().state().expires(1));
        assertEquals(KEYS, engine.keyspace().state().allKeys());
        Dump found = new Dump();
        try (Checkpoint checkpoint = engine.checkpoint()) {
            checkpoint.drain(found);
        }
        assertTrue(EXPECTED.equals(found), "the data differs");
        assertNothingPartial();
        Path copy = path.resolve("checked");
        LiveDirectory.copy(directory, copy);
        assertEquals(List.of(), new DirectoryCheck(copy).run().findings());
    }

    private void assertNothingPartial() throws IOException {
        assertFalse(Files.exists(directory.resolve("LOADING")));
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(
                    1,
                    files.filter(file -> file.getFileName().toString().startsWith("gen-"))
                            .count());
        }
    }

    private Path lastSegment() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("gen-000002/chunks"))) {
            return files.max(Comparator.naturalOrder()).orElseThrow();
        }
    }

    /** Checks that the keys and elements need no compaction: all their files are in RocksDB's last level. */
    private void assertInLastLevel() throws RocksDBException {
        RocksTuning tuning = new RocksTuning(RocksOptions.small(), RocksTuning.Purpose.CHECKPOINT);
        RocksDatabase rows = RocksDatabase.open(directory.resolve("gen-000002/store"), tuning, true);
        try {
            for (Family family : List.of(Family.META, Family.ROWS)) {
                List<Integer> levels = rows.db().getLiveFilesMetaData().stream()
                        .filter(file -> Dump.text(file.columnFamilyName()).equals(family.columnFamily()))
                        .map(LiveFileMetaData::level)
                        .toList();
                assertTrue(levels.size() >= 4, family + " " + levels);
                assertEquals(Set.of(6), Set.copyOf(levels), family.toString());
            }
        } finally {
            rows.close();
        }
    }

    @Test
    void pausesReadingWhileLoadingIsBehindAndNeedsNoCompaction() throws Exception {
        begin(CHUNKS.size() - 1);
        assertFalse(isReading);
        clock.addAndGet(3_600_000);
        link.tick();
        assertEquals(LinkState.TRANSFER, link.state());
        load();
        assertTrue(isReading);
        send(CHUNKS.size() - 1, CHUNKS.size());
        load();
        assertNewData();
        assertInLastLevel();
    }

    @Test
    void resumesAfterKillsBeforeAndAfterSegmentsAreLoaded() throws Exception {
        begin(0);
        for (int chunk = 0; chunk < CHUNKS.size(); chunk++) {
            send(chunk, chunk + 1);
            if (chunk % 2 == 1) {
                run(onSnapshot);
            }
            if (!Tier.isFull() && chunk >= 2 && chunk < CHUNKS.size() - 2) {
                continue; // the first and the last chunks include both kinds of kill
            }
            kill();
            start(16);
            follow();
            if (chunk + 1 < CHUNKS.size()) {
                assertEquals(chunk + 1, handshake());
                announce("resumed");
            }
        }
        load();
        kill(); // everything is loaded, but the primary has not confirmed it
        start(16);
        follow();
        load();
        resumeAndComplete(CHUNKS.size());
        assertInLastLevel();
    }

    /** The segment's rows are in the store already, because only its commit fails. */
    @Test
    void loadsASegmentAgainThatWasNotCommitted() throws Exception {
        begin(3);
        load();
        send(3, CHUNKS.size() - 1);
        Path blocker = Files.createDirectory(directory.resolve("LOADING.tmp"));
        run(onSnapshot);
        Files.delete(blocker);
        Path left = path.resolve("crash");
        LiveDirectory.copy(directory, left);
        run(onLink);
        assertEquals(LinkState.CONNECT, link.state());
        assertNothingPartial();
        stop();
        directory = left;
        start(16);
        follow();
        resumeAndComplete(CHUNKS.size() - 1);
    }

    @Test
    void resumesEarlierAfterAPowerFailureHasCorruptedTheSpool() throws IOException {
        begin(3);
        kill();
        byte[] bytes = Files.readAllBytes(lastSegment());
        bytes[bytes.length - 1] ^= 1;
        Files.write(lastSegment(), bytes);
        start(16);
        follow();
        resumeAndComplete(2);
    }

    @Test
    void disconnectsAPeerThatSendsWrongLengthsPositionsOrChecksums() throws IOException {
        begin(2);
        ByteBuffer valid = CHUNKS.get(2).bytes();
        ByteBuffer flipped = ByteBuffer.wrap(valid.array().clone()).put(100, (byte) (valid.get(100) + 1));
        ByteBuffer huge = ByteBuffer.wrap(valid.array().clone())
                .putInt(1, Integer.MAX_VALUE)
                .putInt(5, Integer.MAX_VALUE - 100);
        CRC32C crc = new CRC32C();
        crc.update(huge.array(), 0, 37);
        huge.putInt(37, (int) crc.getValue());
        List<ByteBuffer> wrong =
                List.of(flipped, huge, CHUNKS.get(1).bytes(), CHUNKS.get(3).bytes());
        for (ByteBuffer bytes : wrong) {
            receive(bytes);
            assertEquals(LinkState.CONNECT, link.state());
            assertOldData();
            assertEquals(2, handshake());
            announce("resumed");
        }
        assertEquals(wrong.size(), link.statistics().corruptChunks());
        cut();
        resumeAndComplete(2);
    }

    /** Returns the last chunk with the given RDB data, and with checksums that match. */
    private static ByteBuffer lastChunkWith(byte[] data) {
        ByteBuffer empty = CHUNKS.get(CHUNKS.size() - 1).bytes();
        ByteBuffer chunk =
                ByteBuffer.allocate(empty.remaining() + data.length).put(empty).put(data);
        chunk.putInt(1, data.length).putInt(5, data.length);
        CRC32C crc = new CRC32C();
        crc.update(chunk.array(), 41, chunk.capacity() - 41);
        chunk.putInt(33, (int) crc.getValue());
        crc.reset();
        crc.update(chunk.array(), 0, 37);
        return chunk.putInt(37, (int) crc.getValue()).flip();
    }

    @ParameterizedTest
    @CsvSource({
        "fe01 00 0161 0162, out of order", // SELECT 1, and a string with the key "a"
        "fe01 00 c3 01 810000100000000000 00, string of 17592186044416 bytes", // a compressed key of 16 TiB
        "fe01 63, Corrupt RDB"
    })
    void keepsTheOldDataIfChunksWithValidChecksumsContainInvalidData(String hex, String reason) throws IOException {
        begin(CHUNKS.size() - 1);
        receive(lastChunkWith(HexFormat.of().parseHex(hex.replace(" ", ""))));
        load();
        assertEquals(LinkState.CONNECT, link.state());
        assertLogged("snapshot rejected.*" + reason + ".*");
        assertOldData();
        assertNothingPartial();
    }

    /** Sends a chunk between the starts of two spaces, with a string for each letter of {@code keys}. */
    private void sendKeys(int fromSpace, int toSpace, String keys) {
        byte[] data = Latin1.bytes(keys.replaceAll("[a-z]", "\0\1$0\1v"));
        ByteBuffer chunk = ByteBuffer.allocate(41 + data.length).put((byte) 'C');
        chunk.putInt(data.length)
                .putInt(data.length)
                .putInt(0)
                .putInt(toSpace)
                .putLong(0)
                .putInt(0);
        chunk.putInt(crc(ByteBuffer.allocate(12).putInt(fromSpace).array(), 12)).putInt(crc(data, data.length));
        receive(chunk.putInt(crc(chunk.array(), 37)).put(data).flip());
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    @ParameterizedTest
    @CsvSource({"false, dc, true", "false, da, false", "false, dd, false", "true, dc, true", "true, da, false"})
    void acceptsOnlyDistinctKeysInVersionOrder(boolean isInMemory, String last, boolean isValid) throws IOException {
        if (isInMemory) {
            stop();
            start(16, true);
            follow();
        }
        assertEquals(-1, handshake());
        announce("requested versions");
        sendKeys(-1, KeyScan.VERSION_SPACE, "ab");
        if (!isInMemory) {
            kill();
            start(16);
            follow();
            handshake();
            announce("resumed versions");
        }
        sendKeys(KeyScan.VERSION_SPACE, Integer.MAX_VALUE, last);
        load();
        assertEquals(isValid ? 4 : 1, engine.keyspace().state().allKeys());
        if (!isValid) {
            assertLogged("snapshot rejected.*duplicate key.*");
        }
        assertNothingPartial();
    }

    private void assertLogged(String pattern) {
        List<String> lines =
                log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        assertTrue(lines.stream().anyMatch(line -> line.matches(pattern)), lines::toString);
    }

    @ParameterizedTest
    @CsvSource({"true, not enough disk space", "false, files that this node cannot accept"})
    void refusesFilesThatDoNotFitOrWereNotRequested(boolean isRequested, String reason) throws IOException {
        requestsFiles = isRequested;
        cut();
        handshake();
        answer("+FULLRESYNC " + PRIMARY + " 1\r\n$CHUNKS:token 1 " + (1L << 55) + " databases requested files\r\n");
        assertEquals(LinkState.CONNECT, link.state());
        assertLogged(".*" + reason + ".*");
        assertOldData();
        assertNothingPartial();
    }

    @Test
    void logsThePercentDoneAndTheTimeLeft() {
        begin(3);
        clock.addAndGet(30_000);
        send(3, 4);
        assertLogged("receiving snapshot .* percent=[1-9][0-9]\\.[0-9]+ seconds_left=[0-9]+ .*");
    }

    @Test
    void startsOverIfThePrimarySendsAPlainSnapshot() throws IOException {
        begin(3);
        cut();
        assertEquals(3, handshake());
        answer("+FULLRESYNC " + PRIMARY + " " + OFFSET + "\r\n$100\r\n");
        assertEquals("no_chunks", link.statistics().lastRestartReason());
        cut();
    }

    @Test
    void startsOverWithThePrimarysReason() throws IOException {
        begin(3);
        load();
        cut();
        assertEquals(3, handshake());
        announce("resume_expired");
        assertEquals("resume_expired", link.statistics().lastRestartReason());
        send(0, CHUNKS.size());
        load();
        assertNewData();
    }

    @Test
    void startsOverIfTheNumberOfDatabasesHasChanged() throws IOException {
        begin(3);
        kill();
        start(8);
        follow();
        assertEquals(-1, handshake());
        assertEquals("unusable_files", link.statistics().lastRestartReason());
        assertNothingPartial();
    }

    @Test
    void rejectsTheResumptionOfAnotherSnapshot() throws IOException {
        begin(3);
        cut();
        assertEquals(3, handshake());
        answer("+FULLRESYNC " + PRIMARY + " " + (OFFSET + 1) + "\r\n$CHUNKS:token 1 8400 databases resumed\r\n");
        assertEquals(LinkState.CONNECT, link.state());
        assertOldData();
        assertNothingPartial();
    }

    @Test
    void deletesThePartialSnapshotAfterAPartialResync() throws IOException {
        begin(3);
        cut();
        assertEquals(3, handshake());
        answer("+CONTINUE\r\n");
        assertEquals(LinkState.CONNECTED, link.state());
        assertNothingPartial();
    }

    private final class Network implements Connector, PeerChannel {
        @Override
        public void connect(String host, int port, Events events) {
            connection = events;
            isReading = true;
            onLink.add(() -> events.connected(this));
        }

        @Override
        public void execute(Runnable task) {
            onLink.add(task);
        }

        @Override
        public void send(ByteBuffer bytes) {
            sent.append(StandardCharsets.ISO_8859_1.decode(bytes));
        }

        @Override
        public void send(Region region) {
            throw new IllegalStateException("a replica sends no WAL");
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void reading(boolean on) {
            isReading = on;
        }

        @Override
        public void close() {}

        @Override
        public String remoteHost() {
            return "127.0.0.1";
        }
    }
}
