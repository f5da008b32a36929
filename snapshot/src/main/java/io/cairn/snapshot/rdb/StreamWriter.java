package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes stream values into an RDB, one after another.
 *
 * <pre>
 *   stream   := nodes:length (16:length id listpack:str)* length last [first deleted added:length]
 *               groups:length group*
 *   group    := name:str last [read:length] pending:length (id millis:u64 deliveries:length)*
 *               consumers:length (name:str seen:u64 pending:length id*)*
 *   sent     := duration max-size count:length (producer:str count:length (message:str id:2 lengths)*)*
 *               added duplicates
 *   listpack := count deleted fields field* 0 entry*          the node's first entry gives id and fields
 *   entry    := flags millis sequence [fields] word* count    millis, sequence: relative to the node's id
 * </pre>
 *
 * <p>Raw ids are big-endian; elsewhere an id is two lengths. The parts in brackets belong to type 19 (Redis 7.0 and
 * later). A stream with idempotent producers is written as type 26 (Redis 8.6 and later) if the reader supports it;
 * that is type 19 with a second time for each consumer and the {@code sent} section at the end. A stream that type 15
 * can represent without loss is written as type 15, so that older servers can load it. Using type 15 for every peer
 * would silently make the lag of consumer groups wrong, and replicas before Redis 7.2 do not announce their version.
 *
 * <p>A stream with nacked entries is written as type 27 (Redis 8.8 and later), which is type 26 with
 * {@code nacked:length id*} at the end of each group. Other readers require a consumer for each pending entry, so they
 * get one more consumer that owns these entries. The delivery time of 0 still lets any consumer claim them at once.
 *
 * <p>The number of nodes is written first. All nodes but the last therefore have the same number of entries: as many as
 * fit into {@link #NODE_BYTES} if each were as large as the largest.
 */
final class StreamWriter {
    private static final int NODE_BYTES = 16 << 10;
    private static final int NODE_ENTRIES_MAX = 100;
    private static final int SAME_FIELDS = 2;
    private static final int ID_BYTES = 16;
    private static final int DEFAULT_PRODUCER_SETTING = 100;

    private final RdbWriter out;
    private final ListpackBuilder listpack;
    private final List<StreamPart.Entry> node = new ArrayList<>();
    private int db;
    private byte[] key = {};
    private long expireAtMillis;
    private boolean plain;
    private boolean withProducers;
    private long withoutProducers;
    private long producers;
    private long messages;
    private boolean ended;
    private int nodeEntries;
    private long entries;
    private boolean stateWritten;
    private LongUnaryOperator readLimit = LongUnaryOperator.identity();
    private long groups;
    private long pending;
    private long consumers;
    private long claims;

    private Set<ByteBuffer> nackedIn = Set.of();
    private boolean withNacked; // whether the type is 27
    private boolean needsStandIn;
    private long unclaimed; // the pending entries of the current group that no consumer or Nacked part has named
    private boolean isGroupOpen; // whether the current group's nacked entries have yet to begin
    private byte[] standIn = {}; // the name of the consumer that owns nacked entries in older types
    private final List<StreamId> standInClaims = new ArrayList<>();

    StreamWriter(RdbWriter out, BackLength backLength) {
        this.out = out;
        this.listpack = new ListpackBuilder(backLength);
    }

    long nonPortableValues() {
        return listpack.nonPortableEntries();
    }

    /** The number of streams that were written without their idempotent producer state. */
    long withoutProducers() {
        return withoutProducers;
    }

    void begin(int inDb, byte[] name, long expiry, long count) {
        if (count < 0) {
            throw new IllegalArgumentException("count=" + count);
        }
        db = inDb;
        key = name;
        expireAtMillis = expiry;
        entries = count;
        nodeEntries = 0;
        stateWritten = false;
        groups = 0;
        pending = 0;
        consumers = 0;
        claims = 0;
        isGroupOpen = false;
        standInClaims.clear();
        producers = 0;
        messages = 0;
        ended = false;
    }

    void part(StreamPart part) throws IOException {
        switch (part) {
            case StreamPart.Head head -> head(head);
            case StreamPart.Entry entry -> {
                expect(nodeEntries > 0 && entries-- > 0, part);
                node.add(entry);
                if (node.size() == nodeEntries || entries == 0) {
                    writeNode();
                }
            }
            case StreamPart.State state -> {
                expect(nodeEntries > 0 && !stateWritten && entries == 0, part);
                state(state);
            }
            case StreamPart.Group group -> {
                expect(stateWritten && groups-- > 0 && isBetween(), part);
                group(group);
            }
            case StreamPart.Pending one -> {
                expect(pending-- > 0, part);
                out.id(one.id());
                out.longLittleEndian(one.deliveredMillis());
                out.number(one.deliveries());
            }
            case StreamPart.Consumers all -> {
                expect(consumers == -1 && pending == 0, part);
                consumers = all.count();
                out.number(consumers + (needsStandIn ? 1 : 0));
            }
            case StreamPart.Consumer consumer -> {
                expect(consumers-- > 0 && claims == 0, part);
                out.text(consumer.name());
                out.longLittleEndian(consumer.seenMillis());
                if (withProducers) {
                    out.longLittleEndian(consumer.activeMillis());
                }
                claims = consumer.pending();
                unclaimed -= claims;
                out.number(claims);
                if (Arrays.equals(
                        consumer.name(), standIn)) { // consumers are sorted, so no earlier one has the longer name
                    standIn = Arrays.copyOf(standIn, standIn.length + 1);
                    standIn[standIn.length - 1] = '-';
                }
            }
            case StreamPart.Claimed claimed -> {
                expect(claims-- > 0, part);
                out.id(claimed.id());
            }
            case StreamPart.Nacked nacked -> {
                expect(isBetween() && unclaimed-- > 0, part);
                nacked(nacked.id());
            }
            case StreamPart.Idempotence ofProducers -> {
                if (withProducers) {
                    producerPart(ofProducers);
                }
            }
        }
        if (isGroupOpen && isBetween()) {
            isGroupOpen = false;
            if (withNacked) {
                out.number(unclaimed);
            }
        }
    }

    private void nacked(StreamId id) throws IOException {
        if (withNacked) {
            out.id(id);
            return;
        }
        standInClaims.add(id);
        if (unclaimed == 0) {
            out.text(standIn);
            out.longLittleEndian(0); // seen time
            if (withProducers) {
                out.longLittleEndian(-1); // active time: never
            }
            out.number(standInClaims.size());
            Collections.sort(standInClaims);
            for (StreamId claimed : standInClaims) {
                out.id(claimed);
            }
            standInClaims.clear();
        }
    }

    private void producerPart(StreamPart.Idempotence part) throws IOException {
        expect(!ended && stateWritten && groups == 0 && isBetween(), part);
        switch (part) {
            case StreamPart.Producers all -> {
                out.number(all.durationSeconds());
                out.number(all.max());
                producers = all.count();
                out.number(producers);
            }
            case StreamPart.Producer producer -> {
                expect(producers-- > 0 && messages == 0, part);
                out.text(producer.name());
                messages = producer.messages();
                out.number(messages);
            }
            case StreamPart.Message message -> {
                expect(messages-- > 0, part);
                out.text(message.name());
                numbers(message.id());
            }
            case StreamPart.Sent sent -> {
                expect(producers == 0 && messages == 0, part);
                out.number(sent.added());
                out.number(sent.duplicates());
                ended = true;
            }
        }
    }

    private boolean isBetween() {
        return pending == 0 && consumers == 0 && claims == 0;
    }

    private static void expect(boolean expected, @Nullable StreamPart part) {
        if (!expected) {
            throw new IllegalStateException("stream part is out of order or its count is wrong: " + part);
        }
    }

    void end() throws IOException {
        if (withNacked && !ended) {
            producerPart(new StreamPart.Producers(DEFAULT_PRODUCER_SETTING, DEFAULT_PRODUCER_SETTING, 0));
            producerPart(new StreamPart.Sent(0, 0));
        }
        expect(stateWritten && groups == 0 && isBetween() && ended == withProducers, null);
    }

    private void head(StreamPart.Head head) throws IOException {
        expect(nodeEntries == 0, head);
        nackedIn = head.nackedIn();
        withNacked = !nackedIn.isEmpty() && out.writesNewestStreams();
        withProducers = withNacked || (head.producers() && out.writesNewestStreams());
        withoutProducers += head.producers() && !withProducers ? 1 : 0;
        plain = head.plain() && !withProducers;
        nodeEntries = Math.max(1, Math.min(NODE_ENTRIES_MAX, NODE_BYTES / Math.max(1, head.widestBytes())));
        out.key(db, key, expireAtMillis, type());
        out.number((entries + nodeEntries - 1) / nodeEntries);
    }

    private int type() {
        if (withNacked) {
            return RdbCodes.TYPE_STREAM_5;
        }

        return withProducers ? RdbCodes.TYPE_STREAM_4 : plain ? RdbCodes.TYPE_STREAM : RdbCodes.TYPE_STREAM_2;
    }

    private void writeNode() throws IOException {
        StreamPart.Entry master = node.get(0);
        int fields = master.words().length / 2;

        listpack.add(node.size());
        listpack.add(0);
        listpack.add(fields);
        for (int i = 0; i < fields; i++) {
            listpack.add(master.words()[2 * i]);
        }
        listpack.add(0);
        for (StreamPart.Entry entry : node) {
            entry(master, entry);
        }
        node.clear();
        out.number(ID_BYTES);
        out.id(master.id());
        out.text(listpack.finish());
    }

    private void entry(StreamPart.Entry master, StreamPart.Entry entry) {
        byte[][] words = entry.words();
        boolean same = hasFieldsOf(master.words(), words);
        listpack.add(same ? SAME_FIELDS : 0);
        listpack.add(entry.id().millis() - master.id().millis());
        listpack.add(entry.id().sequence() - master.id().sequence());
        if (!same) {
            listpack.add(words.length / 2);
        }
        for (int i = same ? 1 : 0; i < words.length; i += same ? 2 : 1) {
            listpack.add(words[i]);
        }
        listpack.add(same ? words.length / 2 + 3 : words.length + 4);
    }

    private static boolean hasFieldsOf(byte[][] master, byte[][] words) {
        if (master.length != words.length) {
            return false;
        }
        for (int i = 0; i < words.length; i += 2) {
            if (!Arrays.equals(master[i], words[i])) {
                return false;
            }
        }
        return true;
    }

    private void state(StreamPart.State state) throws IOException {
        out.number(state.length());
        numbers(state.lastId());
        if (!plain) {
            numbers(state.firstId());
            numbers(state.maxDeletedId());
            out.number(state.entriesAdded());
        }
        readLimit = state::atMostAdded;
        groups = state.groups();
        out.number(groups);
        stateWritten = true;
    }

    private void group(StreamPart.Group group) throws IOException {
        out.text(group.name());
        numbers(group.lastId());
        if (!plain) {
            out.number(readLimit.applyAsLong(group.entriesRead())); // newer releases of Redis refuse a larger count
        }
        pending = group.pending();
        unclaimed = pending;
        consumers = -1;
        isGroupOpen = true;
        needsStandIn = !withNacked && nackedIn.contains(ByteBuffer.wrap(group.name()));
        standIn = new byte[0];
        out.number(pending);
    }

    private void numbers(StreamId id) throws IOException {
        out.number(id.millis());
        out.number(id.sequence());
    }

    /** Encodes an id as 16 big-endian bytes, the form used in node keys. */
    static byte[] bytes(StreamId id) {
        return ByteBuffer.allocate(ID_BYTES)
                .putLong(id.millis())
                .putLong(id.sequence())
                .array();
    }
}
