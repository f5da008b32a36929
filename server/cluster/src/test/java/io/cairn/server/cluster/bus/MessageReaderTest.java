package io.cairn.server.cluster.bus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Quorum;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.bus.BusMessage.Fail;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.BusMessage.Plain;
import io.cairn.server.cluster.bus.BusMessage.Publish;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.BusMessage.Update;
import io.cairn.server.cluster.bus.Extensions.Forgotten;
import io.cairn.server.cluster.bus.MessageReader.NoBusException;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MessageReaderTest {
    private static final String FIRST = "0123456789abcdefghijklmnopqrstuvwxyz0123";
    private static final String SECOND = "1123456789abcdefghijklmnopqrstuvwxyz0123";
    private static final int MAX_PUBLICATION = 1 << 20;

    /** Collects what a reader finds. */
    private static final class Found implements MessageReader.Receiver {
        final List<BusMessage> messages = new ArrayList<>();
        final List<String> dropped = new ArrayList<>();
        final MessageReader reader = new MessageReader(this);
        boolean isAnyKnown;

        @Override
        public void received(BusMessage message) {
            messages.add(message);
        }

        @Override
        public void dropped(String reason) {
            dropped.add(reason);
        }

        @Override
        public int maxPublishBytes(String sender) {
            return isAnyKnown || sender.equals(FIRST) ? MAX_PUBLICATION : 0;
        }
    }

    private static Header header(Random random) {
        BitSet slots = new BitSet();
        for (int i = random.nextInt(100); i > 0; i--) {
            slots.set(random.nextInt(Layout.SLOTS));
        }
        Set<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);
        for (NodeFlag flag : NodeFlag.values()) {
            if (random.nextBoolean()) {
                flags.add(flag);
            }
        }
        Set<Header.Mark> marks = EnumSet.of(Header.Mark.EXTENSIONS);
        for (Header.Mark mark : Header.Mark.values()) {
            if (random.nextBoolean()) {
                marks.add(mark);
            }
        }
        return new Header(
                FIRST,
                random.nextLong(1L << 40),
                random.nextLong(1L << 40),
                random.nextLong(),
                slots,
                random.nextBoolean() ? SECOND : null,
                random.nextBoolean() ? "2001:db8::7" : "",
                random.nextInt(65_536),
                random.nextInt(65_536),
                random.nextInt(65_536),
                flags,
                random.nextBoolean(),
                marks,
                random.nextInt(256));
    }

    private static BusMessage message(Random random) {
        Header header = header(random);
        BusMessage.Type type = BusMessage.Type.values()[random.nextInt(BusMessage.Type.values().length)];
        return switch (type) {
            case PING, PONG, MEET -> {
                List<Gossip> gossip = new ArrayList<>();
                for (int i = random.nextInt(4); i > 0; i--) {
                    gossip.add(new Gossip(
                            SECOND,
                            random.nextLong(1L << 32),
                            random.nextLong(1L << 32),
                            "10.0.0." + i,
                            random.nextInt(65_536),
                            random.nextInt(65_536),
                            random.nextInt(65_536),
                            header.flags()));
                }
                yield new Heartbeat(
                        type,
                        header,
                        gossip,
                        new Extensions(
                                random.nextBoolean() ? "" : "h".repeat(random.nextInt(200)) + ".example",
                                random.nextBoolean() ? null : SECOND,
                                random.nextBoolean() ? List.of() : List.of(new Forgotten(SECOND, 60))));
            }
            case FAIL -> new Fail(header, SECOND);
            case PUBLISH, PUBLISHSHARD ->
                new Publish(
                        type,
                        header,
                        ByteBuffer.wrap("news".getBytes(StandardCharsets.US_ASCII)),
                        ByteBuffer.allocate(random.nextInt(9000)));
            case UPDATE -> new Update(header, random.nextLong(1L << 40), SECOND, header.slots());
            case AUTH_REQUEST, AUTH_ACK, MFSTART -> new Plain(type, header);
            case MODULE -> shardState(header, random);
        };
    }

    private static ShardState shardState(Header header, Random random) {
        Epoch epoch = new Epoch(random.nextInt(1000), SECOND);
        Quorum quorum = new Quorum(1, Set.of(FIRST, SECOND));
        Membership membership =
                new Membership(epoch, random.nextInt(1000), quorum, random.nextBoolean() ? quorum : null);
        Report report = new Report(
                FIRST,
                SECOND,
                epoch,
                membership,
                random.nextLong(1L << 40),
                random.nextBoolean(),
                Eligibility.ELIGIBLE);
        OpenSlots open = new OpenSlots(
                random.nextInt(1000),
                random.nextInt(1000),
                Map.of(random.nextInt(Layout.SLOTS), SECOND),
                Map.of(random.nextInt(Layout.SLOTS), FIRST),
                Map.of(random.nextInt(Layout.SLOTS), SECOND),
                Set.of(SECOND));
        return new ShardState(header, report, random.nextBoolean(), random.nextBoolean() ? open : OpenSlots.NONE);
    }

    @Seeded(runs = 20)
    void dropsOrAcceptsACorruptShardState(long seed) throws NoBusException {
        Random random = new Random(seed);
        for (int i = 0; i < 100; i++) {
            byte[] bytes =
                    MessageWriter.write(shardState(header(random), random)).array();
            int from = Layout.HEADER_BYTES + Long.BYTES;
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                bytes[from + random.nextInt(bytes.length - from)] =
                        (byte) (random.nextBoolean() ? random.nextInt() : ",:/ \n<>?=-09".charAt(random.nextInt(12)));
            }
            Found found = new Found();
            found.reader.receive(ByteBuffer.wrap(bytes));
            assertEquals(1, found.messages.size() + found.dropped.size());
        }
    }

    @Seeded(runs = 100)
    void readsWrittenMessagesInAnyChunking(long seed) throws NoBusException {
        Random random = new Random(seed);
        List<BusMessage> messages = new ArrayList<>();
        ByteBuffer stream = ByteBuffer.allocate(1 << 20);
        for (int i = 0; i < 10; i++) {
            BusMessage message = message(random);
            messages.add(message);
            stream.put(MessageWriter.write(message));
        }
        stream.flip();
        Found found = new Found();
        while (stream.hasRemaining()) {
            int piece = Math.min(stream.remaining(), 1 + random.nextInt(random.nextBoolean() ? 10 : 5000));
            found.reader.receive(stream.slice(stream.position(), piece));
            stream.position(stream.position() + piece);
        }
        assertEquals(List.of(), found.dropped);
        assertEquals(messages, found.messages);
    }

    /** Whatever arrives, the reader takes it, drops it, or says that this is no bus; and reads on after what it dropped. */
    @Seeded(runs = 300)
    void survivesCorruptInput(long seed) throws NoBusException {
        Random random = new Random(seed);
        byte[] bytes = MessageWriter.write(message(random)).array();
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            // Most places are slots or padding; what steers stands in front and at the end of the header.
            int place = random.nextInt(3) == 0 ? 2214 + random.nextInt(42) : random.nextInt(bytes.length);
            bytes[8 + random.nextInt(random.nextBoolean() ? 8 : bytes.length - 8)] = (byte) random.nextInt();
            bytes[Math.max(8, Math.min(place, bytes.length - 1))] = (byte) random.nextInt();
        }
        Found found = new Found();
        found.reader.receive(ByteBuffer.wrap(bytes));
        assertTrue(found.messages.size() + found.dropped.size() <= 1);
        Plain next = new Plain(BusMessage.Type.MFSTART, header(random));
        found.reader.receive(MessageWriter.write(next));
        assertEquals(next, found.messages.get(found.messages.size() - 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-7.0.15", "redis-8.6", "valkey-9.1"})
    void readsMessagesOfOtherImplementations(String server) throws IOException, NoBusException {
        byte[] recorded;
        try (InputStream file = new GZIPInputStream(Objects.requireNonNull(
                MessageReaderTest.class.getResourceAsStream(server + ".gz"), "no recording of " + server))) {
            recorded = file.readAllBytes();
        }
        Found found = new Found();
        found.isAnyKnown = true;
        found.reader.receive(ByteBuffer.wrap(recorded));
        assertEquals(List.of(), found.dropped);
        Set<BusMessage.Type> types =
                found.messages.stream().map(BusMessage::type).collect(Collectors.toSet());
        Set<BusMessage.Type> expected =
                EnumSet.complementOf(EnumSet.of(BusMessage.Type.UPDATE, BusMessage.Type.MODULE));
        if (server.startsWith("valkey")) {
            // It publishes among its own kind with shorter messages.
            expected.removeAll(List.of(BusMessage.Type.PUBLISH, BusMessage.Type.PUBLISHSHARD));
        }
        assertEquals(expected, types);
        for (BusMessage message : found.messages) {
            assertEquals(40, message.header().sender().length());
            assertTrue(message.header().busPort() > 0);
            if (message instanceof Publish publish) {
                String channel =
                        StandardCharsets.US_ASCII.decode(publish.channel()).toString();
                assertEquals(publish.type() == BusMessage.Type.PUBLISH ? "news" : "shard", channel);
            }
        }
        assertTrue(found.messages.stream()
                .anyMatch(message -> message instanceof Heartbeat heartbeat
                        && heartbeat.extensions().hostname().endsWith(".example")));
        assertTrue(found.messages.stream()
                .anyMatch(message -> message instanceof Heartbeat heartbeat
                        && heartbeat.gossip().stream()
                                .anyMatch(gossip -> gossip.ip().equals("127.0.0.1"))));
    }

    /** What a real server wrote is written by this one with the same bytes, where it has no fields that are unknown here. */
    @Test
    void writesWhatRedisWrites() throws IOException, NoBusException {
        try (InputStream file = new GZIPInputStream(
                Objects.requireNonNull(MessageReaderTest.class.getResourceAsStream("redis-7.0.15.gz")))) {
            ByteBuffer recorded = ByteBuffer.wrap(file.readAllBytes());
            while (recorded.hasRemaining()) {
                byte[] bytes = new byte[recorded.getInt(recorded.position() + 4)];
                recorded.get(bytes);
                Found found = new Found();
                found.isAnyKnown = true;
                found.reader.receive(ByteBuffer.wrap(bytes));
                BusMessage message = found.messages.get(0);
                clearForeignFlags(bytes, 2250);
                for (int entry = 0; entry < ByteBuffer.wrap(bytes).getShort(14); entry++) {
                    clearForeignFlags(bytes, Layout.HEADER_BYTES + entry * Layout.GOSSIP_BYTES + 98);
                }
                assertArrayEquals(bytes, MessageWriter.write(message).array(), "written " + message.type());
            }
        }
    }

    /** Two flags concern their sender alone: that a node is to be met, and that replicas may move to it. */
    private static void clearForeignFlags(byte[] bytes, int place) {
        bytes[place] &= ~1;
        bytes[place + 1] &= 0x7f;
    }

    /** A message counts whatever somebody has set as a node's address; what {@code nodes.conf} cannot hold is none. */
    @ParameterizedTest
    @CsvSource({"redis-0.redis.svc, redis-0.redis.svc", "a_b, a_b", "two words, ''", "h\u00f6st, ''", "'a,b', ''"})
    void acceptsMessagesOfNodesThatAnnounceHostNames(String announced, String taken) throws NoBusException {
        Header sender = new Header(
                FIRST,
                1,
                1,
                1,
                new BitSet(),
                null,
                announced,
                1,
                0,
                1,
                Set.of(),
                true,
                Set.of(Header.Mark.EXTENSIONS),
                0);
        Gossip third = new Gossip(SECOND, 0, 1, announced, 7000, 0, 17000, Set.of(NodeFlag.PRIMARY));
        Found found = new Found();
        found.reader.receive(MessageWriter.write(
                new Heartbeat(BusMessage.Type.PING, sender, List.of(third), new Extensions("", null, List.of()))));
        assertEquals(List.of(), found.dropped);
        Heartbeat heartbeat = (Heartbeat) found.messages.get(0);
        assertEquals(taken, heartbeat.header().ip());
        assertEquals(taken, heartbeat.gossip().get(0).ip());
    }

    @Test
    void rejectsInputThatIsNotTheBusProtocol() {
        Found found = new Found();
        ByteBuffer request = ByteBuffer.wrap("*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII));
        assertThrows(NoBusException.class, () -> found.reader.receive(request));
        ByteBuffer tooShort =
                ByteBuffer.allocate(8).putInt(Layout.MAGIC).putInt(2255).flip();
        assertThrows(NoBusException.class, () -> new Found().reader.receive(tooShort));
    }

    /** A stranger's publication is passed over, and one that is larger than may be; what follows is read. */
    @Test
    void dropsOversizedPublicationsAndLargeOnesOfUnknownNodes() throws NoBusException {
        Header own = header(new Random(1));
        Header foreign = new Header(
                SECOND, 1, 1, 1, new BitSet(), null, "", 1, 0, 1, Set.of(), true, Set.of(Header.Mark.EXTENSIONS), 0);
        Found found = new Found();
        ByteBuffer none = ByteBuffer.allocate(0);
        found.reader.receive(
                MessageWriter.write(new Publish(BusMessage.Type.PUBLISH, foreign, none, ByteBuffer.allocate(100_000))));
        found.reader.receive(MessageWriter.write(
                new Publish(BusMessage.Type.PUBLISH, own, none, ByteBuffer.allocate(MAX_PUBLICATION))));
        assertEquals(2, found.dropped.size(), found.dropped.toString());
        found.reader.receive(MessageWriter.write(new Plain(BusMessage.Type.MFSTART, own)));
        assertEquals(List.of(new Plain(BusMessage.Type.MFSTART, own)), found.messages);
    }
}
