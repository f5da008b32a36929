package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleId;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Reads the value of one key in any encoding, and passes key and value to the sink. */
final class ValueReader {
    /** The heap of a buffered list node, apart from its blob. */
    private static final int NODE_BYTES = 64;

    private static final int NAN_SCORE = 253;
    private static final int PLUS_INFINITY = 254;
    private static final int MINUS_INFINITY = 255;

    private final RdbSource source;
    private final EntrySink sink;
    private final Duplicates duplicates = new Duplicates();
    private final StreamReader streams;

    private final int version;
    private final HashTemplates templates;
    private final TimedHashReader timed;

    ValueReader(RdbSource source, EntrySink sink, int version, HashTemplates templates) {
        this.source = source;
        this.sink = sink;
        this.version = version;
        this.templates = templates;
        this.timed = new TimedHashReader(source, sink, duplicates);
        this.streams = new StreamReader(source, sink, duplicates);
    }

    /** Reads a value of a supported type. Returns false for an empty collection, which is not passed to the sink. */
    boolean read(int type, int db, byte[] key, long expireAtMillis) throws IOException {
        if (type == RdbCodes.TYPE_STRING) {
            source.value(sink, db, key, expireAtMillis);
            return true;
        }
        duplicates.clear();
        try {
            return switch (type) {
                case RdbCodes.TYPE_LIST -> plainList(db, key, expireAtMillis);
                case RdbCodes.TYPE_SET -> plainSet(db, key, expireAtMillis);
                case RdbCodes.TYPE_ZSET -> plainScored(db, key, expireAtMillis, false);
                case RdbCodes.TYPE_ZSET_2 -> plainScored(db, key, expireAtMillis, true);
                case RdbCodes.TYPE_HASH -> plainHash(db, key, expireAtMillis);
                case RdbCodes.TYPE_LIST_QUICKLIST, RdbCodes.TYPE_LIST_QUICKLIST_2 ->
                    quicklist(type, db, key, expireAtMillis);
                case RdbCodes.TYPE_LIST_ZIPLIST ->
                    elements(ValueType.LIST, new Ziplist(source.string()), db, key, expireAtMillis);
                case RdbCodes.TYPE_SET_INTSET ->
                    elements(ValueType.SET, new Intset(source.string()), db, key, expireAtMillis);
                case RdbCodes.TYPE_SET_LISTPACK -> elements(ValueType.SET, source.listpack(), db, key, expireAtMillis);
                case RdbCodes.TYPE_ZSET_ZIPLIST -> scored(new Ziplist(source.string()), db, key, expireAtMillis);
                case RdbCodes.TYPE_ZSET_LISTPACK -> scored(source.listpack(), db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_ZIPMAP -> pairs(new Zipmap(source.string()), db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_ZIPLIST -> pairs(new Ziplist(source.string()), db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_LISTPACK -> pairs(source.listpack(), db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_METADATA_PRE_GA,
                        RdbCodes.TYPE_HASH_LISTPACK_EX_PRE_GA,
                        RdbCodes.TYPE_HASH_METADATA,
                        RdbCodes.TYPE_HASH_LISTPACK_EX ->
                    RdbCodes.isValkey(version)
                            ? timed.readValkey(db, key, expireAtMillis)
                            : timed.read(type, db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_TEMPLATE_LISTPACK -> {
                    Elements names = templates.readNames();
                    Listpack values = source.listpack();
                    values.nextNumber(); // the template's ID on the writing server
                    yield templateHash(names, values, db, key, expireAtMillis);
                }
                case RdbCodes.TYPE_HASH_TEMPLATE_LISTPACK_REF -> {
                    Listpack values = source.listpack();
                    yield templateHash(templates.names(values.nextNumber()), values, db, key, expireAtMillis);
                }
                case RdbCodes.TYPE_HASH_TEMPLATE_ARRAY ->
                    templateHash(templates.readNames(), null, db, key, expireAtMillis);
                case RdbCodes.TYPE_HASH_TEMPLATE_ARRAY_REF ->
                    templateHash(templates.names(source.length()), null, db, key, expireAtMillis);
                case RdbCodes.TYPE_STREAM,
                        RdbCodes.TYPE_STREAM_2,
                        RdbCodes.TYPE_STREAM_3,
                        RdbCodes.TYPE_STREAM_4,
                        RdbCodes.TYPE_STREAM_5 -> {
                    streams.read(type, db, key, expireAtMillis);
                    yield true;
                }
                default -> throw new IllegalArgumentException("type=" + type);
            };
        } catch (BadEncodingException e) {
            throw source.corrupt(e.what() + " type=" + RdbCodes.typeName(type, version) + " key=" + KeyText.of(key));
        }
    }

    /** Reads a module value. Returns false, without reading anything, if its type is not supported. */
    boolean readModule(ModuleId id, int db, byte[] key, long expireAtMillis) throws IOException {
        ValueType type = ValueType.ofModule(id.name());
        if (type == null || type == ValueType.INDEX) {
            return false;
        }
        ModuleFields fields = new ModuleFields(source, id.version());
        try {
            sink.module(db, key, expireAtMillis, type, fields);
        } catch (ModuleValue.UnknownEncodingException e) {
            throw new UnsupportedRdbContentException(
                    e.getMessage() + " type=" + id.name() + " key=" + KeyText.of(key), source.position());
        } catch (ModuleValue.InvalidException e) {
            throw source.corrupt(e.getMessage() + " type=" + id.name() + " key=" + KeyText.of(key));
        }
        fields.skip();
        return true;
    }

    private boolean plainList(int db, byte[] key, long expireAtMillis) throws IOException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.LIST, count);
        for (long i = 0; i < count; i++) {
            sink.element(source.string());
            source.release();
        }
        sink.end();
        return true;
    }

    private boolean plainSet(int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.SET, count);
        for (long i = 0; i < count; i++) {
            sink.element(checkNew(source.string()));
            source.release();
        }
        sink.end();
        return true;
    }

    private boolean plainHash(int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.HASH, count);
        for (long i = 0; i < count; i++) {
            sink.pair(checkNew(source.string()), source.string());
            source.release();
        }
        sink.end();
        return true;
    }

    /** Reads a hash with a template. Without a listpack of values, they follow in the stream. */
    private boolean templateHash(Elements names, @Nullable Listpack values, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        if (names.count() == 0) {
            throw new BadEncodingException("hash template without fields");
        }
        if (values != null && values.left() != names.count()) {
            throw new BadEncodingException(values.left() + " values for " + names.count() + " fields");
        }
        sink.begin(db, key, expireAtMillis, ValueType.HASH, names.count());
        for (int i = 0; i < names.count(); i++) {
            byte[] field = names.next();
            checkNew(field);
            if (values == null) {
                sink.pair(field, source.string());
                source.release();
            } else {
                sink.pair(field, values.next());
            }
        }
        sink.end();
        return true;
    }

    private boolean plainScored(int db, byte[] key, long expireAtMillis, boolean binary)
            throws IOException, BadEncodingException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.ZSET, count);
        for (long i = 0; i < count; i++) {
            sink.scored(
                    checkNew(source.string()),
                    checkedScore(binary ? Double.longBitsToDouble(source.longLittleEndian()) : textScore()));
            source.release();
        }
        sink.end();
        return true;
    }

    private double textScore() throws IOException, BadEncodingException {
        int length = source.unsignedByte();
        return switch (length) {
            case NAN_SCORE -> Double.NaN;
            case PLUS_INFINITY -> Double.POSITIVE_INFINITY;
            case MINUS_INFINITY -> Double.NEGATIVE_INFINITY;
            default -> DecimalText.score(source.bytes(length));
        };
    }

    private static double checkedScore(double score) throws BadEncodingException {
        if (Double.isNaN(score)) {
            throw new BadEncodingException("score is not a number");
        }
        return score;
    }

    private boolean quicklist(int type, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        long nodes = source.length();
        Queue<Elements> kept = new ArrayDeque<>();
        long read = buffer(type, nodes, kept);
        long count = kept.stream().mapToLong(Elements::count).sum();
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.LIST, read == nodes ? count : EntrySink.UNKNOWN_COUNT);
        while (!kept.isEmpty()) {
            drain(kept.remove());
        }
        for (; read < nodes; read++) {
            source.release();
            drain(node(type));
        }
        sink.end();
        return true;
    }

    /**
     * Buffers the first nodes of a list in order to count its elements, and returns how many it has read. A large node is the
     * last, because the next one may be as large.
     */
    private long buffer(int type, long nodes, Queue<Elements> kept) throws IOException, BadEncodingException {
        long read = 0;
        for (long spareBytes = HeapLimit.LIST_NODES.bytes(); read < nodes && spareBytes > 0; read++) {
            Elements node = node(type);
            if (node.count() > 0) {
                kept.add(node);
                spareBytes -= node.blobBytes() > LargeRows.THRESHOLD_BYTES ? spareBytes : NODE_BYTES + node.blobBytes();
            }
        }
        return read;
    }

    private Elements node(int type) throws IOException, BadEncodingException {
        if (type == RdbCodes.TYPE_LIST_QUICKLIST) {
            return new Ziplist(source.string());
        }
        long container = source.length();
        if (container == RdbCodes.QUICKLIST_PACKED) {
            return source.listpack();
        }
        if (container == RdbCodes.QUICKLIST_PLAIN) {
            return new SingleElement(source.string());
        }
        throw new BadEncodingException("unknown quicklist container type " + container);
    }

    private boolean elements(ValueType type, Elements blob, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        if (blob.count() == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, type, blob.count());
        if (type == ValueType.LIST) {
            drain(blob);
        } else {
            for (int i = 0; i < blob.count(); i++) {
                byte[] member = blob.next();
                checkNew(member);
                sink.element(member);
            }
        }
        sink.end();
        return true;
    }

    private void drain(Elements blob) throws IOException {
        for (int i = 0; i < blob.count(); i++) {
            sink.element(blob.next());
        }
    }

    private boolean pairs(Elements blob, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        int count = checkedPairs(blob);
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.HASH, count);
        for (int i = 0; i < count; i++) {
            byte[] field = blob.next();
            checkNew(field);
            sink.pair(field, blob.next());
        }
        sink.end();
        return true;
    }

    private boolean scored(Elements blob, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        int count = checkedPairs(blob);
        if (count == 0) {
            return false;
        }
        sink.begin(db, key, expireAtMillis, ValueType.ZSET, count);
        for (int i = 0; i < count; i++) {
            byte[] member = blob.next();
            checkNew(member);
            sink.scored(member, checkedScore(DecimalText.score(blob.next())));
        }
        sink.end();
        return true;
    }

    private static int checkedPairs(Elements blob) throws BadEncodingException {
        if (blob.count() % 2 != 0) {
            throw new BadEncodingException("odd number of elements: " + blob.count());
        }
        return blob.count() / 2;
    }

    private byte[] checkNew(byte[] element) throws BadEncodingException {
        if (!duplicates.add(element)) {
            throw new BadEncodingException("duplicate element: " + KeyText.of(element));
        }
        return element;
    }

    /** A plain quicklist node, which holds one large element. */
    private record SingleElement(byte[] element) implements Elements {
        @Override
        public int blobBytes() {
            return element.length;
        }

        @Override
        public int count() {
            return 1;
        }

        @Override
        public byte[] next() {
            return element;
        }
    }
}
