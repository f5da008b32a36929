package io.cairn.server.load;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Turns keys into commands, so that each key appears on the server at once, with its whole value and its expiry time.
 * A string becomes SET, and another value RESTORE. A value is collected until it ends; if it outgrows one request
 * before, it continues as a {@link LargeValue}.
 */
final class KeySender implements EntrySink {
    /** An element counts with this much more, because the work of RESTORE follows the number of elements. */
    private static final int ELEMENT_BYTES = 32;

    private static final byte[] RESTORE = ascii("RESTORE");
    private static final byte[] ABSTTL = ascii("ABSTTL");
    private static final byte[] REPLACE = ascii("REPLACE");
    private static final byte[] NO_TTL = ascii("0");

    /** A call that is made once its receiver is known. */
    private interface Element {
        void sendTo(EntrySink sink) throws IOException;
    }

    private final Pipeline pipeline;
    private final StreamMetadata streams;
    private final OptionalInt target;
    private final long maxBytes;
    private final long nowMillis;
    private final PayloadEncoder payloads = new PayloadEncoder();
    private final List<Element> elements = new ArrayList<>();
    private final List<StreamPart> streamParts = new ArrayList<>();
    private @Nullable LargeValue large;
    private int db;
    private int sourceDb;
    private byte[] key = {};
    private long expireAtMillis;
    private ValueType type = ValueType.STRING;
    private long bytes;
    private long count;
    private long firstFieldMillis; // -1 unless the value is a hash with expiring fields
    private long lastFieldMillis;
    private boolean hasSentMetadata;

    /**
     * @param target the database of all keys; if it is empty, each key keeps its own
     * @param maxBytes the size up to which a value is sent in one request
     */
    KeySender(Pipeline pipeline, StreamMetadata streams, OptionalInt target, long maxBytes, long nowMillis)
            throws IOException {
        this.pipeline = pipeline;
        this.streams = streams;
        this.target = target;
        this.maxBytes = maxBytes;
        this.nowMillis = nowMillis;
    }

    @Override
    public void string(int fileDb, byte[] name, long dueMillis, byte[] value) throws IOException {
        if (value.length > maxBytes) {
            longString(fileDb, name, dueMillis, value.length, new ByteArrayInputStream(value));
        } else {
            pipeline.set(target.orElse(fileDb), name, value, dueMillis);
        }
    }

    @Override
    public void longString(int fileDb, byte[] name, long dueMillis, int length, InputStream value) throws IOException {
        LargeValue parts = new LargeValue(pipeline, target.orElse(fileDb), name);
        parts.sink().longString(0, parts.name(), -1, length, value);
        parts.finish(ValueType.STRING, length, dueMillis);
    }

    @Override
    public void module(int fileDb, byte[] name, long dueMillis, ValueType valueType, ModuleValue value)
            throws IOException {
        begin(fileDb, name, dueMillis, valueType, 1);
        List<ModuleValue.Field> fields = new ArrayList<>();
        for (ModuleValue.Field field = value.next(); field != null; field = value.next()) {
            bytes += ELEMENT_BYTES + (field instanceof ModuleValue.Text text ? Math.min(text.length(), maxBytes) : 0);
            if (bytes > maxBytes) {
                fields.add(field);
                LargeValue parts = new LargeValue(pipeline, db, name);
                parts.sink().module(0, parts.name(), -1, valueType, concatenate(fields.iterator(), value));
                parts.finish(valueType, LargeValue.UNKNOWN_SIZE, dueMillis);
                return;
            }
            fields.add(
                    field instanceof ModuleValue.Text text
                            ? new ModuleValue.Text(
                                    text.length(),
                                    new ByteArrayInputStream(text.bytes().readNBytes((int) text.length())))
                            : field);
        }
        payloads.sink().module(0, PayloadEncoder.NO_NAME, -1, valueType, ModuleValue.of(value.version(), fields));
        restore(payloads.take());
    }

    private static ModuleValue concatenate(Iterator<ModuleValue.Field> first, ModuleValue rest) {
        return new ModuleValue() {
            @Override
            public int version() {
                return rest.version();
            }

            @Override
            public ModuleValue.@Nullable Field next() throws IOException {
                return first.hasNext() ? first.next() : rest.next();
            }
        };
    }

    @Override
    public void begin(int fileDb, byte[] name, long dueMillis, ValueType valueType, long declaredCount)
            throws IOException {
        db = target.orElse(fileDb);
        sourceDb = fileDb;
        key = name;
        expireAtMillis = dueMillis;
        type = valueType;
        bytes = 0;
        count = 0;
        firstFieldMillis = -1;
        lastFieldMillis = Long.MAX_VALUE;
        streamParts.clear();
        byte[] metadata = type == ValueType.STREAM ? streams.payload(fileDb, name) : null;
        hasSentMetadata = metadata != null;
        if (metadata != null) {
            LargeValue parts = beginLarge();
            pipeline.append(db, key, new byte[][] {RESTORE, parts.name(), NO_TTL, metadata});
        }
    }

    @Override
    public void beginTimedHash(int fileDb, byte[] name, long dueMillis, long declaredCount, long firstMillis)
            throws IOException {
        begin(fileDb, name, dueMillis, ValueType.HASH, declaredCount);
        firstFieldMillis = Math.max(0, firstMillis);
        lastFieldMillis = 0;
    }

    @Override
    public void element(byte[] element) throws IOException {
        count++;
        add(element.length, sink -> sink.element(element));
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        count++;
        add((long) field.length + value.length, sink -> sink.pair(field, value));
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldMillis) throws IOException {
        count++;
        lastFieldMillis = Math.max(lastFieldMillis, fieldMillis < 0 ? Long.MAX_VALUE : fieldMillis);
        add((long) field.length + value.length, sink -> sink.timedPair(field, value, fieldMillis));
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        count++;
        add(member.length, sink -> sink.scored(member, score));
    }

    @Override
    public void part(StreamPart part) throws IOException {
        boolean isEntry = part instanceof StreamPart.Entry;
        if (hasSentMetadata && !isEntry && !(part instanceof StreamPart.State)) {
            return;
        }
        count += isEntry ? 1 : 0;
        if (large == null) {
            streamParts.add(part);
        }
        add(StreamMetadata.weight(part) - ELEMENT_BYTES, sink -> sink.part(part));
    }

    private void add(long elementBytes, Element element) throws IOException {
        LargeValue parts = large;
        if (parts != null) {
            element.sendTo(parts.sink());
            return;
        }
        elements.add(element);
        bytes += ELEMENT_BYTES + elementBytes;
        if (bytes > maxBytes) {
            sendElements(beginLarge().sink());
        }
    }

    private LargeValue beginLarge() throws IOException {
        LargeValue parts = new LargeValue(pipeline, db, key);
        large = parts;
        streams.announceMissingEntries(sourceDb, key, parts.sink());
        parts.sink().begin(0, parts.name(), -1, type, UNKNOWN_COUNT);
        return parts;
    }

    private void sendElements(EntrySink sink) throws IOException {
        for (Element element : elements) {
            element.sendTo(sink);
        }
        elements.clear();
    }

    @Override
    public void end() throws IOException {
        LargeValue parts = large;
        if (parts != null) {
            large = null;
            parts.sink().end();
            parts.finish(type, firstFieldMillis < 0 ? count : LargeValue.UNKNOWN_SIZE, expireAtMillis);
            return;
        }
        if (lastFieldMillis <= nowMillis) {
            elements.clear();
            return;
        }
        if (type == ValueType.STREAM) {
            elements.clear();
            restore(payloads.stream(streamParts));
            return;
        }
        EntrySink sink = payloads.sink();
        if (firstFieldMillis < 0) {
            sink.begin(0, PayloadEncoder.NO_NAME, -1, type, count);
        } else {
            sink.beginTimedHash(0, PayloadEncoder.NO_NAME, -1, count, firstFieldMillis);
        }
        sendElements(sink);
        sink.end();
        restore(payloads.take());
    }

    private void restore(byte[] payload) throws IOException {
        byte[] due = expireAtMillis < 0 ? NO_TTL : ascii(Long.toString(expireAtMillis));
        pipeline.create(
                db,
                pipeline.replaces()
                        ? new byte[][] {RESTORE, key, due, payload, ABSTTL, REPLACE}
                        : new byte[][] {RESTORE, key, due, payload, ABSTTL});
    }
}
