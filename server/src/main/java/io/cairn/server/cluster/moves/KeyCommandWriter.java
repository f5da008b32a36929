package io.cairn.server.cluster.moves;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Numbers;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Serializes keys as the commands that recreate them, like an AOF rewrite. A large value is split across commands, so
 * that neither side holds all of it in memory.
 *
 * <p>A stream's idempotent producer state is sent to targets that support it, except for messages whose entries may
 * have been deleted.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class KeyCommandWriter implements EntrySink {
    /** Receives the commands. */
    @FunctionalInterface
    interface Output {
        /** Receives the next command. */
        void command(byte[]... words) throws IOException;
    }

    private static final int ELEMENTS = 64;
    private static final int BYTES = 64 << 10;
    private static final int STRING_BYTES = 1 << 20; // The chunk size for long strings.
    private static final StreamId FIRST = new StreamId(0, 1);

    private static final byte[] SET = word("SET");
    private static final byte[] APPEND = word("APPEND");
    private static final byte[] PXAT = word("PXAT");
    private static final byte[] PEXPIREAT = word("PEXPIREAT");
    private static final byte[] HSETEX = word("HSETEX");
    private static final byte[] FIELDS = word("FIELDS");
    private static final byte[] ONE = word("1");

    private static final byte[] XADD = word("XADD");
    private static final byte[] XSETID = word("XSETID");
    private static final byte[] XGROUP = word("XGROUP");
    private static final byte[] XCLAIM = word("XCLAIM");
    private static final byte[] ENTRIES_READ = word("ENTRIESREAD");

    private final Output output;
    private final boolean knowsProducers;
    private final List<byte[]> words = new ArrayList<>(); // The command that is being filled with elements.
    private byte[] key = {};
    private long expireAtMillis;
    private ValueType type = ValueType.STRING;
    private int elements;
    private long bytes;

    private final PendingEntries pending = new PendingEntries(); // The pending entries of the current group.
    private byte[] group = {};
    private byte[] consumer = {};
    private byte[] producer = {};
    private StreamId keptFrom = StreamId.ZERO; // No entry from this ID on has been deleted.

    /**
     * @param knowsProducers whether the target supports XCFGSET and XIDMPRECORD
     */
    KeyCommandWriter(Output output, boolean knowsProducers) {
        this.output = output;
        this.knowsProducers = knowsProducers;
    }

    @Override
    public void string(int db, byte[] name, long dueMillis, byte[] value) throws IOException {
        if (dueMillis < 0) {
            output.command(SET, name, value);
        } else {
            output.command(SET, name, value, PXAT, Numbers.bytes(dueMillis));
        }
    }

    @Override
    public void longString(int db, byte[] name, long dueMillis, int length, InputStream value) throws IOException {
        string(db, name, dueMillis, value.readNBytes(STRING_BYTES));
        for (byte[] part = value.readNBytes(STRING_BYTES); part.length > 0; part = value.readNBytes(STRING_BYTES)) {
            output.command(APPEND, name, part);
        }
    }

    @Override
    public void begin(int db, byte[] name, long dueMillis, ValueType valueType, long count) {
        key = name;
        expireAtMillis = dueMillis;
        type = valueType;
    }

    @Override
    public void element(byte[] element) throws IOException {
        add(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        add(field, value);
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        add(Doubles.format(score), member);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long dueMillis) throws IOException {
        if (dueMillis < 0) {
            add(field, value);
        } else {
            sendElements(); // Preserves the order of the fields.
            output.command(HSETEX, key, PXAT, Numbers.bytes(dueMillis), FIELDS, ONE, field, value);
        }
    }

    private void add(byte[]... element) throws IOException {
        if (words.isEmpty()) {
            words.add(
                    switch (type) {
                        case LIST -> word("RPUSH");
                        case SET -> word("SADD");
                        case ZSET -> word("ZADD");
                        case HASH -> word("HSET");
                        case STRING, STREAM -> throw new IllegalStateException(type + " has no elements");
                    });
            words.add(key);
        }
        for (byte[] word : element) {
            words.add(word);
            bytes += word.length;
        }
        if (++elements == ELEMENTS || bytes >= BYTES) {
            sendElements();
        }
    }

    private void sendElements() throws IOException {
        if (!words.isEmpty()) {
            output.command(words.toArray(byte[][]::new));
            words.clear();
            elements = 0;
            bytes = 0;
        }
    }

    @Override
    public void end() throws IOException {
        sendElements();
        if (expireAtMillis >= 0) {
            output.command(PEXPIREAT, key, Numbers.bytes(expireAtMillis));
        }
    }

    // ---- streams

    @Override
    public void part(StreamPart part) throws IOException {
        if (part instanceof StreamPart.Entry entry) {
            List<byte[]> all = new ArrayList<>(List.of(XADD, key, entry.id().text()));
            all.addAll(List.of(entry.words()));
            output.command(all.toArray(byte[][]::new));
        } else if (part instanceof StreamPart.State state) {
            state(state);
        } else if (part instanceof StreamPart.Group next) {
            group = next.name();
            pending.begin(next.pending());
            output.command(
                    XGROUP,
                    word("CREATE"),
                    key,
                    group,
                    next.lastId().text(),
                    ENTRIES_READ,
                    Numbers.bytes(next.entriesRead()));
        } else if (part instanceof StreamPart.Pending next) {
            pending.add(next);
        } else if (part instanceof StreamPart.Consumer next) {
            consumer = next.name();
            output.command(XGROUP, word("CREATECONSUMER"), key, group, consumer);
        } else if (part instanceof StreamPart.Claimed next) {
            claim(next.id());
        } else if (knowsProducers) {
            ofProducers(part);
        }
    }

    private void ofProducers(StreamPart part) throws IOException {
        if (part instanceof StreamPart.Producers all) {
            output.command(
                    word("XCFGSET"),
                    key,
                    word("IDMP-DURATION"),
                    Numbers.bytes(all.durationSeconds()),
                    word("IDMP-MAXSIZE"),
                    Numbers.bytes(all.most()));
        } else if (part instanceof StreamPart.Producer next) {
            producer = next.name();
        } else if (part instanceof StreamPart.Message next && !next.id().isBefore(keptFrom)) {
            output.command(
                    word("XIDMPRECORD"), key, producer, next.name(), next.id().text());
        }
    }

    private void state(StreamPart.State state) throws IOException {
        StreamId deleted = state.maxDeletedId();
        keptFrom = state.length() == 0
                ? StreamId.LAST
                : deleted.isBefore(state.firstId()) ? state.firstId() : deleted.next();
        if (state.length() == 0) {
            byte[] nothing = {};
            StreamId any = state.lastId().isZero() ? FIRST : state.lastId();
            output.command(XADD, key, word("MAXLEN"), word("0"), any.text(), nothing, nothing);
        }
        output.command(
                XSETID,
                key,
                state.lastId().text(),
                word("ENTRIESADDED"),
                Numbers.bytes(state.entriesAdded()),
                word("MAXDELETEDID"),
                state.maxDeletedId().text());
    }

    private void claim(StreamId id) throws IOException {
        StreamPart.Pending delivery = pending.find(id);
        output.command(
                XCLAIM,
                key,
                group,
                consumer,
                word("0"),
                id.text(),
                word("TIME"),
                Numbers.bytes(delivery.deliveredMillis()),
                word("RETRYCOUNT"),
                Numbers.bytes(delivery.deliveries()),
                word("JUSTID"),
                word("FORCE"));
    }

    private static byte[] word(String word) {
        return word.getBytes(StandardCharsets.US_ASCII);
    }
}
