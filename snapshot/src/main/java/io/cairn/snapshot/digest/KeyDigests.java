package io.cairn.snapshot.digest;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;

/**
 * Reduces each key to a 128-bit digest of its name, database, type, expiry and elements. Element order matters only for
 * lists and streams.
 */
abstract class KeyDigests implements EntrySink {
    private final Fingerprint keyHash = new Fingerprint();
    private final Fingerprint elementHash = new Fingerprint();
    private int db;
    private byte[] key = {};
    private long expireAtMillis;
    private ValueType type = ValueType.STRING;
    private long elements;
    private long sumHigh;
    private long sumLow;

    /** Called for each complete key. {@code digest} is valid only during the call. */
    abstract void key(int db, byte[] key, ValueType type, long expireAtMillis, long elements, Fingerprint digest);

    @Override
    public final void string(int db, byte[] key, long expireAtMillis, byte[] value) {
        open(db, key, expireAtMillis, ValueType.STRING);
        elements = 1;
        keyHash.add(value);
        finish();
    }

    @Override
    public final void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
        open(db, key, expireAtMillis, type);
    }

    private void open(int index, byte[] name, long expiry, ValueType valueType) {
        db = index;
        key = name;
        expireAtMillis = expiry;
        type = valueType;
        elements = 0;
        sumHigh = 0;
        sumLow = 0;
        keyHash.reset(valueType.code()).add(index).add(expiry).add(name);
    }

    @Override
    public final void element(byte[] element) {
        elements++;
        if (type == ValueType.LIST) {
            keyHash.add(element);
        } else {
            sum(elementHash.reset(0).add(element));
        }
    }

    @Override
    public final void pair(byte[] field, byte[] value) {
        elements++;
        sum(elementHash.reset(0).add(field).add(value));
    }

    @Override
    public final void scored(byte[] member, double score) {
        elements++;
        // 0 and -0 are equal as scores, and which one is stored depends on how the value was transferred.
        sum(elementHash.reset(0).add(member).add(Double.doubleToLongBits(score == 0 ? 0.0 : score)));
    }

    @Override
    public final void part(StreamPart part) {
        if (part instanceof StreamPart.Entry entry) {
            elements++;
            add(entry.id());
            for (byte[] word : entry.words()) {
                keyHash.add(word);
            }
        } else if (part instanceof StreamPart.State state) {
            add(state.lastId());
            add(state.firstId());
            add(state.maxDeletedId());
            keyHash.add(state.entriesAdded()).add(state.groups());
        } else if (part instanceof StreamPart.Group group) {
            keyHash.add(group.name());
            add(group.lastId());
            keyHash.add(group.entriesRead()).add(group.pending());
        } else if (part instanceof StreamPart.Pending pending) {
            add(pending.id());
            keyHash.add(pending.deliveredMillis()).add(pending.deliveries());
        } else if (part instanceof StreamPart.Consumer consumer) {
            // The consumer's seen time is excluded because it is not replicated.
            keyHash.add(consumer.name()).add(consumer.pending());
        } else if (part instanceof StreamPart.Claimed claimed) {
            add(claimed.id());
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

    @Override
    public final void end() {
        finish();
    }

    private void finish() {
        keyHash.add(elements).add(sumHigh).add(sumLow).finish();
        key(db, key, type, expireAtMillis, elements, keyHash);
    }
}
