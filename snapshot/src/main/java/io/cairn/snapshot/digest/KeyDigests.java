package io.cairn.snapshot.digest;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.json.JsonType;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * Reduces each key and each function library to a 128-bit digest. It holds one element at a time, and strings of more
 * than 16 MiB arrive in parts.
 *
 * <p>The digest covers the name, database, type, expiry and elements of a key, the expiry of hash fields, and the groups
 * and idempotent producers of a stream. Element order matters only for lists and streams. It leaves out what correct
 * replicas need not agree on:
 *
 * <ul>
 *   <li>encodings, including that of a HyperLogLog, and the sign of a zero score;
 *   <li>the seen and active times of consumers, and a stream's counts of added and duplicate messages;
 *   <li>idempotent messages that have expired, which each node deletes by its own clock.
 * </ul>
 *
 * <p><i>Confined to the calling thread.</i>
 */
public abstract class KeyDigests implements EntrySink {
    /** Changes whenever equal data gets a different digest, because nodes of different releases compare digests. */
    public static final int VERSION = 1;

    /** The database number under which function libraries are reported. */
    public static final int LIBRARIES = -1;

    /** The database number under which {@link KeyCopies} reports search indexes. */
    public static final int INDEXES = -2;

    static final String LIBRARY_TYPE = "library";
    static final String INDEX_TYPE = "index";

    private static final int NO_EXPIRY = -1;
    private static final int PART_BYTES = 4096 * Fingerprint.BLOCK_BYTES;

    /** A stream that has no {@link StreamPart.Producers} has this duration and size. */
    private static final int DEFAULT_PRODUCER_SETTING = 100;

    private final Fingerprint keyHash = new Fingerprint();
    private final Fingerprint elementHash = new Fingerprint();
    private final long nowMillis;
    private final boolean convertsJson;
    private int db;
    private byte[] key = {};
    private long expireAtMillis;
    private ValueType type = ValueType.STRING;
    private long declaredElements;
    private long elements;
    private long sumHigh;
    private long sumLow;
    private byte[] producer = {};
    private long messagesExpiredMillis;

    /** Creates a sink that leaves out the idempotent messages that have expired at a Unix time; none for 0. */
    protected KeyDigests(long nowMillis) {
        this(nowMillis, false);
    }

    /** @param convertsJson whether documents may come from other servers, which encode and print them differently */
    KeyDigests(long nowMillis, boolean convertsJson) {
        this.nowMillis = nowMillis;
        this.convertsJson = convertsJson;
    }

    /** Called for each complete key, and for each function library with the database {@link #LIBRARIES}. */
    protected abstract void key(int db, byte[] key, KeyDigest digest);

    /** Called with the size of each name, element or part of a long string, so that a subclass can limit the rate. */
    protected void consumed(long bytes) throws IOException {}

    @Override
    public final void library(byte[] code) throws IOException {
        byte[] name = FunctionLibrary.of(code).name().getBytes(StandardCharsets.US_ASCII);
        keyHash.reset(LIBRARIES).add(code).finish();
        key(LIBRARIES, name, new KeyDigest(LIBRARY_TYPE, NO_EXPIRY, 1, keyHash.high(), keyHash.low()));
        consumed(code.length);
    }

    /** Digests an index definition like a library. {@link #index} does not, because RDB files usually omit them. */
    protected final void digestIndex(IndexDefinition index) throws IOException {
        // The prefix sorts after the name of every library.
        key(LIBRARIES, ByteText.bytes("~" + index.name()), digestOf(index));
    }

    final KeyDigest digestOf(IndexDefinition index) {
        keyHash.reset(LIBRARIES).add(index.encode()).finish();
        return new KeyDigest(INDEX_TYPE, NO_EXPIRY, 1, keyHash.high(), keyHash.low());
    }

    @Override
    public final void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException {
        begin(db, key, expireAtMillis, ValueType.STRING, 1);
        keyHash.add(HyperLogLogs.dense(value));
        counted(value.length);
        end();
    }

    @Override
    public final void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value)
            throws IOException {
        if (length <= PART_BYTES) {
            string(db, key, expireAtMillis, fill(new byte[length], value));
            return;
        }
        begin(db, key, expireAtMillis, ValueType.STRING, 1);
        counted(addParts(length, value));
        end();
    }

    /** Adds a string of any length to the key's hash, and returns the size of its last part. */
    private int addParts(long length, InputStream value) throws IOException {
        byte[] part = new byte[length < PART_BYTES ? 0 : PART_BYTES];
        for (long parts = length / PART_BYTES; parts > 0; parts--) {
            consumed(keyHash.addPart(fill(part, value)));
        }
        byte[] last = fill(new byte[(int) (length % PART_BYTES)], value);
        keyHash.addLastPart(last, (int) length);
        return last.length;
    }

    private static byte[] fill(byte[] bytes, InputStream from) throws IOException {
        if (from.readNBytes(bytes, 0, bytes.length) < bytes.length) {
            throw new EOFException("string is shorter than its declared length");
        }
        return bytes;
    }

    @Override
    public final void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value)
            throws IOException {
        begin(db, key, expireAtMillis, type, 1);
        if (convertsJson && type == ValueType.JSON) {
            TextFingerprint text = new TextFingerprint(keyHash.add(JsonType.WRITTEN_VERSION));
            JsonType.writeCanonical(value, text);
            text.finish();
        } else {
            addFields(value);
        }
        counted(0);
        end();
    }

    private void addFields(ModuleValue value) throws IOException {
        keyHash.add(value.version());
        for (ModuleValue.Field field = value.next(); field != null; field = value.next()) {
            switch (field) {
                case ModuleValue.Int integer -> keyHash.add(integer.value());
                case ModuleValue.Real real -> keyHash.add(Double.doubleToLongBits(real.value()));
                case ModuleValue.Text text -> consumed(addParts(text.length(), text.bytes()));
            }
        }
    }

    @Override
    public final void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException {
        this.db = db;
        this.key = key;
        this.expireAtMillis = expireAtMillis;
        this.type = type;
        declaredElements = count;
        elements = 0;
        sumHigh = 0;
        sumLow = 0;
        keyHash.reset(type.code()).add(db).add(expireAtMillis).add(key);
        consumed(key.length);
    }

    @Override
    public final void element(byte[] element) throws IOException {
        if (type == ValueType.LIST) {
            keyHash.add(element);
        } else {
            sum(elementHash.reset(0).add(element));
        }
        counted(element.length);
    }

    @Override
    public final void pair(byte[] field, byte[] value) throws IOException {
        timedPair(field, value, NO_EXPIRY);
    }

    @Override
    public final void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        elementHash.reset(0).add(field).add(value);
        sum(fieldExpireAtMillis == NO_EXPIRY ? elementHash : elementHash.add(fieldExpireAtMillis));
        counted((long) field.length + value.length);
    }

    @Override
    public final void scored(byte[] member, double score) throws IOException {
        // 0 and -0 are equal as scores, and which one is stored depends on how the value was transferred.
        sum(elementHash.reset(0).add(member).add(Double.doubleToLongBits(score == 0 ? 0.0 : score)));
        counted((long) member.length + Double.BYTES);
    }

    @Override
    public final void part(StreamPart part) throws IOException {
        switch (part) {
            case StreamPart.Entry entry -> {
                add(entry.id());
                long bytes = 0;
                for (byte[] word : entry.words()) {
                    keyHash.add(word);
                    bytes += word.length;
                }
                counted(bytes);
                return;
            }
            case StreamPart.State state -> {
                add(state.lastId());
                add(state.firstId());
                add(state.maxDeletedId());
                keyHash.add(state.entriesAdded()).add(state.groups());
            }
            case StreamPart.Group group -> {
                keyHash.add(group.name());
                add(group.lastId());
                keyHash.add(group.entriesRead()).add(group.pending());
            }
            case StreamPart.Pending pending -> {
                add(pending.id());
                keyHash.add(pending.deliveredMillis()).add(pending.deliveries());
            }
            case StreamPart.Consumer consumer -> keyHash.add(consumer.name()).add(consumer.pending());
            case StreamPart.Claimed claimed -> add(claimed.id());
            case StreamPart.Nacked nacked -> add(nacked.id());
            case StreamPart.Idempotence ofProducers -> producerPart(ofProducers);
            case StreamPart.Head _, StreamPart.Consumers _ -> {}
        }
        consumed(2L * Long.BYTES);
    }

    private void producerPart(StreamPart.Idempotence part) {
        switch (part) {
            case StreamPart.Producers settings -> {
                messagesExpiredMillis = nowMillis - 1000 * settings.durationSeconds();
                if (settings.durationSeconds() != DEFAULT_PRODUCER_SETTING
                        || settings.max() != DEFAULT_PRODUCER_SETTING) {
                    keyHash.add(settings.durationSeconds()).add(settings.max());
                }
            }
            case StreamPart.Producer next -> producer = next.name();
            case StreamPart.Message message -> {
                StreamId id = message.id();
                if (messagesExpiredMillis < 0 || Long.compareUnsigned(id.millis(), messagesExpiredMillis) > 0) {
                    elementHash.reset(0).add(producer).add(message.name());
                    sum(elementHash.add(id.millis()).add(id.sequence()));
                }
            }
            case StreamPart.Sent _ -> {}
        }
    }

    private void add(StreamId id) {
        keyHash.add(id.millis()).add(id.sequence());
    }

    private void sum(Fingerprint element) {
        element.finish();
        sumHigh += element.high();
        sumLow += element.low();
    }

    private void counted(long elementBytes) throws IOException {
        elements++;
        consumed(elementBytes);
    }

    @Override
    public final void end() {
        if (declaredElements != UNKNOWN_COUNT && declaredElements != elements) {
            keyHash.add(elements); // The stored count is wrong, and it is what SCARD or HLEN returns.
            elements = declaredElements;
        }
        keyHash.add(elements).add(sumHigh).add(sumLow).finish();
        key(db, key, new KeyDigest(type.typeName(), expireAtMillis, elements, keyHash.high(), keyHash.low()));
    }
}
