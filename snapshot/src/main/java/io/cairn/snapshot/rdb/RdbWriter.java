package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.KeyAccess;
import io.cairn.engine.entry.ModuleId;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.LargeRows;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys as an RDB stream of version 9, which Redis 5.0 and later and every Valkey can load.
 *
 * <pre>
 *   rdb    := "REDIS0009" aux* (FUNCTION2 code)* ( SELECTDB db [RESIZEDB keys expires] key* )* EOF crc64
 *   key    := [IDLE seconds | FREQ counter] [EXPIRETIME_MS millis] type name value
 * </pre>
 *
 * <p>It writes only the plain types 0 (string), 1 (list), 2 (set), 4 (hash), 5 (sorted set) and 7 (module), the stream types that
 * {@link StreamWriter} chooses, and for hashes with field expiration the type of the reader's {@link RdbDialect}. A
 * reader that does not support that type rejects the RDB at that key. Output for Valkey 9 starts with
 * {@code VALKEY080}. A duplicate key or a wrong count crashes the reading server; this class checks the counts, and the
 * caller must ensure that keys are unique.
 *
 * <p>Usage: {@link #header}, then for each database an optional {@link #database} call and its keys, then
 * {@link #finish}. After an exception the stream is unusable.
 *
 * <p>The keys are not ordered by name, and a database can be selected many times. Its size precedes only its first key.
 * A collection starts with its element count, so the caller must know that in advance. Slots that are being imported
 * are encoded as opcode F3 for Valkey, and as {@link #ARRIVING} for Cairn.
 *
 * <p>A JSON document or a layer of a Bloom filter is not compressed above 16 MB or a sixteenth of the heap.
 *
 * <p><i>Confined to the writing thread.</i>
 */
public final class RdbWriter implements EntrySink {
    /** The magic number, the version and the first auxiliary field, {@code redis-ver}. */
    private static final byte[] BEGINNING =
            "REDIS0009\u00FA\u0009redis-ver\u00067.0.15".getBytes(StandardCharsets.ISO_8859_1);

    /** The auxiliary field {@code cairn-arriving-slots} lists the slots being imported: {@code move:5 100-200}. */
    static final String ARRIVING = "cairn-arriving-slots";

    /** The auxiliary field, understood only by Cairn, with one {@link IndexDefinition}. */
    static final String INDEX = "cairn-search-index";

    /** The auxiliary field with one {@link #missingEntry} of the next key: {@code db:u32 millis:u64 sequence:u64 key}. */
    static final String MISSING_ENTRY = "cairn-missing-entry";

    static final int MISSING_ENTRY_BYTES = Integer.BYTES + 2 * Long.BYTES;

    private static final byte[] VALKEY_MAGIC = "VALKEY080".getBytes(StandardCharsets.ISO_8859_1);

    private static final VarHandle LONG_LE =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG_BE = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT_BE = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /**
     * As in Redis, strings up to this length are not compressed, nor are those that would shrink by less than four
     * bytes.
     */
    private static final int MAX_UNCOMPRESSED = 20;

    private static final int MIN_SAVED = 4;
    /** A scratch array larger than this is not kept for the next string. */
    private static final int MAX_KEPT = 1 << 20;

    private final RdbOutput output;
    private final RdbWriteOptions options;
    private final byte[] buffer;
    private final ByteBuffer view;
    private final @Nullable Lzf lzf;
    private final StreamWriter streams;
    private byte[] compressed = new byte[0];

    private int at;
    private long flushedBytes;
    private long crc;
    private int db = -1;
    private @Nullable ValueType open;
    private long missing;
    private boolean timed;
    private boolean wantsMissingEntries;
    private long firstMillis;
    private long untimedHashes;
    private volatile boolean hasModuleValues;

    /**
     * Whether a file was written by this class. Such a file claims Redis 7.0.15 as its writer but has RDB version 9, so
     * that older servers can load it, or the version of Valkey 9. Neither Redis nor Valkey writes these combinations.
     */
    public static boolean hasWritten(Path file) throws IOException {
        try (InputStream bytes = Files.newInputStream(file)) {
            byte[] magic = bytes.readNBytes(VALKEY_MAGIC.length);
            byte[] rest = bytes.readNBytes(BEGINNING.length - magic.length);
            return (Arrays.equals(magic, VALKEY_MAGIC)
                            || Arrays.equals(magic, 0, magic.length, BEGINNING, 0, magic.length))
                    && Arrays.equals(rest, 0, rest.length, BEGINNING, magic.length, BEGINNING.length);
        }
    }

    /** Creates a writer for one stream. */
    public RdbWriter(RdbOutput output, RdbWriteOptions options) {
        this.output = output;
        this.options = options;
        this.buffer = new byte[options.bufferBytes()];
        this.view = ByteBuffer.wrap(buffer);
        this.lzf = options.compression() ? new Lzf() : null;
        this.streams = new StreamWriter(this, options.dialect().backLength());
    }

    /** Writes the magic number, the version and the auxiliary fields. */
    public void header(RdbHeader header) throws IOException {
        byte[] beginning = BEGINNING.clone();
        if (options.dialect().isValkey()) { // both magic numbers have the same length
            System.arraycopy(VALKEY_MAGIC, 0, beginning, 0, VALKEY_MAGIC.length);
        }
        raw(beginning);
        aux("redis-bits", "64");
        aux("ctime", Long.toString(header.createdSeconds()));
        aux("used-mem", Long.toString(header.usedMemoryBytes()));
        RdbOrigin origin = header.origin();
        if (origin != null) {
            aux("repl-stream-db", Integer.toString(origin.streamDb()));
            aux("repl-id", origin.replicationId());
            aux("repl-offset", Long.toString(origin.offset()));
            String dataSet = origin.dataSet();
            if (dataSet != null) {
                aux(RdbOrigin.DATA_SET_FIELD, dataSet);
            }
        }
        aux("aof-base", "0");
    }

    /** Writes an auxiliary field; readers skip those that they do not know. */
    public void aux(String name, String value) throws IOException {
        code(RdbCodes.OPCODE_AUX);
        text(name.getBytes(StandardCharsets.ISO_8859_1));
        text(value.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Selects a database and writes its number of keys and of keys with an expiry, as a hint for the reader. */
    public void database(int index, long keys, long expires) throws IOException {
        select(index);
        code(RdbCodes.OPCODE_RESIZEDB);
        length(keys);
        length(expires);
    }

    /** Writes the access statistics of the next key, if it has any. Its database must be selected. */
    public void nextKeyAccess(@Nullable KeyAccess access) throws IOException {
        requireClosed("access");
        if (access != null && access.isFrequency()) {
            code(RdbCodes.OPCODE_FREQ);
            code((int) access.value());
        } else if (access != null) {
            code(RdbCodes.OPCODE_IDLE);
            length(access.value());
        }
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException {
        key(db, key, expireAtMillis, RdbCodes.TYPE_STRING);
        text(value);
    }

    /** The value is not compressed if its stream cannot be reset. */
    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        key(db, key, expireAtMillis, RdbCodes.TYPE_STRING);
        if (!value.markSupported()) {
            plainText(length, value);
            return;
        }
        value.mark(length);
        text(length, () -> {
            value.reset();
            return value;
        });
    }

    /** Writes the concatenation of some parts as one string, without copying them together. */
    void text(List<byte[]> parts) throws IOException {
        if (parts.size() == 1) {
            text(parts.getFirst());
            return;
        }
        text(
                Math.toIntExact(parts.stream().mapToLong(part -> part.length).sum()),
                () -> new SequenceInputStream(Collections.enumeration(
                        parts.stream().map(ByteArrayInputStream::new).toList())));
    }

    /** A long string that can be read more than once. */
    private interface Rereadable {
        InputStream open() throws IOException;
    }

    /** The compressed length precedes the data, so the string is compressed twice instead of being buffered. */
    private void text(int length, Rereadable text) throws IOException {
        long compressedBytes = lzf == null ? length : lzf.compress(text.open(), length, (block, count) -> {});
        if (lzf == null || compressedBytes > length - MIN_SAVED) {
            plainText(length, text.open());
            return;
        }
        compressedLengths(compressedBytes, length);
        if (lzf.compress(text.open(), length, this::raw) != compressedBytes) {
            throw new IOException("string changed while it was written");
        }
    }

    private void plainText(long length, InputStream value) throws IOException {
        length(length);
        byte[] part = new byte[buffer.length];
        long written = 0;
        for (int count = value.read(part); count > 0; count = value.read(part)) {
            raw(part, count);
            written += count;
        }
        if (written != length) {
            throw new EOFException("string is shorter than its declared length");
        }
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        key(db, key, expireAtMillis, type.rdbType());
        hasModuleValues = true;
        number(new ModuleId(type.typeName(), value.version()).bits());
        fields(value);
    }

    private void fields(ModuleValue value) throws IOException {
        for (ModuleValue.Field field = value.next(); field != null; field = value.next()) {
            switch (field) {
                case ModuleValue.Int integer -> {
                    length(RdbCodes.MODULE_UINT);
                    number(integer.value());
                }
                case ModuleValue.Real real -> {
                    length(RdbCodes.MODULE_DOUBLE);
                    longLittleEndian(Double.doubleToRawLongBits(real.value()));
                }
                case ModuleValue.Text text -> {
                    length(RdbCodes.MODULE_STRING);
                    if (text.length() > LONG_STRING_BYTES) {
                        plainText(text.length(), text.bytes());
                    } else {
                        LargeRows.reading((int) text.length());
                        text(text.bytes().readNBytes((int) text.length()));
                    }
                }
            }
        }
        length(RdbCodes.MODULE_EOF);
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException {
        if (type == ValueType.STREAM) {
            streams.begin(db, key, expireAtMillis, count);
            requireClosed("key");
            open = type;
            missing = 0;
            return;
        }
        if (count < 1) {
            throw new IllegalArgumentException("count=" + count);
        }
        if (type.rdbType() == RdbCodes.TYPE_STRING || type.rdbType() == RdbCodes.TYPE_MODULE) {
            throw new IllegalArgumentException(type + " has no elements");
        }
        key(db, key, expireAtMillis, type.rdbType());
        length(count);
        open = type;
        missing = count;
    }

    @Override
    public void element(byte[] element) throws IOException {
        if (open != ValueType.LIST && open != ValueType.SET) {
            throw new IllegalStateException("element of " + open);
        }
        missing--;
        text(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        if (open != ValueType.HASH) {
            throw new IllegalStateException("pair of " + open);
        }
        missing--;
        text(field);
        text(value);
    }

    @Override
    public void beginTimedHash(int db, byte[] key, long expireAtMillis, long count, long firstMillis)
            throws IOException {
        if (!options.dialect().hasFieldExpiry()) {
            untimedHashes++;
            begin(db, key, expireAtMillis, ValueType.HASH, count);
            return;
        }
        if (count < 1) {
            throw new IllegalArgumentException("count=" + count);
        }
        if (options.dialect().isValkey()) {
            key(db, key, expireAtMillis, RdbCodes.TYPE_VALKEY_HASH_2);
        } else {
            key(db, key, expireAtMillis, RdbCodes.TYPE_HASH_METADATA);
            longLittleEndian(firstMillis);
        }
        length(count);
        open = ValueType.HASH;
        missing = count;
        timed = true;
        this.firstMillis = firstMillis;
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        if (timed && options.dialect().isValkey()) {
            pair(field, value);
            longLittleEndian(fieldExpireAtMillis);
            return;
        }
        if (timed) {
            if (fieldExpireAtMillis != -1 && fieldExpireAtMillis < firstMillis) {
                throw new IllegalStateException(
                        "a field expires at " + fieldExpireAtMillis + ", before the first at " + firstMillis);
            }
            length(fieldExpireAtMillis == -1 ? 0 : fieldExpireAtMillis - firstMillis + 1);
        }
        pair(field, value);
    }

    /** Whether a value of a module type has been started. Any thread may call this. */
    public boolean hasModuleValues() {
        return hasModuleValues;
    }

    /** The number of hashes that were written without their field expiration times. */
    public long untimedHashes() {
        return untimedHashes;
    }

    /** The number of streams that were written without their idempotent producer state. */
    public long streamsWithoutProducerState() {
        return streams.withoutProducers();
    }

    /** The number of stream values of a length that the releases of Redis and Valkey encode differently. */
    public long nonPortableValues() {
        return streams.nonPortableValues();
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        if (open != ValueType.ZSET) {
            throw new IllegalStateException("scored member of " + open);
        }
        missing--;
        text(member);
        longLittleEndian(Double.doubleToRawLongBits(score));
    }

    @Override
    public void part(StreamPart part) throws IOException {
        if (open != ValueType.STREAM) {
            throw new IllegalStateException("part of " + open);
        }
        streams.part(part);
    }

    @Override
    public void library(byte[] code) throws IOException {
        if (open != null) {
            throw new IllegalStateException("library within " + open);
        }
        code(RdbCodes.OPCODE_FUNCTION2);
        text(code);
    }

    /** Writes index definitions without loss, for another Cairn node. {@link #index} writes nothing. */
    public void indexesForCairn(List<IndexDefinition> indexes) throws IOException {
        for (IndexDefinition index : indexes) {
            aux(INDEX, ByteText.of(index.encode()));
        }
    }

    /** Announces the missing entries of each stream, for a tool that turns the keys into commands as they arrive. */
    public void announceMissingEntries() {
        wantsMissingEntries = true;
    }

    @Override
    public boolean wantsMissingEntries() {
        return wantsMissingEntries;
    }

    @Override
    public void missingEntry(int db, byte[] key, StreamId id) throws IOException {
        ByteBuffer value = ByteBuffer.allocate(MISSING_ENTRY_BYTES + key.length);
        value.putInt(db).putLong(id.millis()).putLong(id.sequence()).put(key);
        aux(MISSING_ENTRY, ByteText.of(value.array()));
    }

    /** Writes index definitions as the search module of Redis does. A server without that module refuses them. */
    public void indexesForRedis(List<IndexDefinition> indexes) throws IOException {
        if (indexes.isEmpty()) {
            return;
        }
        ModuleValue data = SearchWriter.write(indexes);
        hasModuleValues = true;
        code(RdbCodes.OPCODE_MODULE_AUX);
        number(new ModuleId(ValueType.INDEX.typeName(), data.version()).bits());
        length(RdbCodes.MODULE_UINT);
        length(1); // to be loaded before the keys
        fields(data);
    }

    @Override
    public void arriving(String move, BitSet slots) throws IOException {
        requireClosed("slots");
        if (!options.dialect().isValkey()) {
            aux(ARRIVING, move + ":" + SlotRanges.text(slots));
            return;
        }
        code(RdbCodes.OPCODE_VALKEY_SLOT_IMPORT);
        text(move.getBytes(StandardCharsets.ISO_8859_1));
        String[] ranges = SlotRanges.text(slots).split(" ", -1);
        length(ranges.length);
        for (String range : ranges) {
            length(Long.parseLong(range.replaceFirst("-.*", "")));
            length(Long.parseLong(range.replaceFirst(".*-", "")));
        }
    }

    @Override
    public void end() throws IOException {
        if (open == ValueType.STREAM) {
            streams.end();
        }
        if (open == null || missing != 0) {
            throw new IllegalStateException("end of " + open + " with " + missing + " elements missing");
        }
        open = null;
        timed = false;
    }

    /** Writes the EOF opcode and the checksum, and flushes. */
    public void finish() throws IOException {
        requireClosed("finish");
        code(RdbCodes.OPCODE_EOF);
        flush();
        ensureSpace(Long.BYTES);
        LONG_LE.set(buffer, at, crc);
        at += Long.BYTES;
        flush();
    }

    /** Passes the buffered bytes to the output. */
    public void flush() throws IOException {
        if (at == 0) {
            return;
        }
        if (options.checksum()) {
            crc = Crc64.update(crc, buffer, 0, at);
        }
        view.clear().limit(at);
        output.write(view);
        if (view.hasRemaining()) {
            throw new IOException("output left " + view.remaining() + " of " + at + " bytes");
        }
        flushedBytes += at;
        at = 0;
    }

    /** The number of bytes written so far, including buffered ones. */
    public long writtenBytes() {
        return flushedBytes + at;
    }

    private void requireClosed(String what) {
        if (open != null) {
            throw new IllegalStateException(what + " within " + open);
        }
    }

    void key(int index, byte[] key, long expireAtMillis, int type) throws IOException {
        if (open != ValueType.STREAM) {
            requireClosed("key");
        }
        ensureSelected(index);
        if (expireAtMillis != -1) {
            ensureSpace(1 + Long.BYTES);
            buffer[at] = (byte) RdbCodes.OPCODE_EXPIRETIME_MS;
            LONG_LE.set(buffer, at + 1, expireAtMillis);
            at += 1 + Long.BYTES;
        }
        code(type);
        text(key);
    }

    /** Selects a database unless it is selected already. Writing a key does so too. */
    public void ensureSelected(int index) throws IOException {
        if (index != db) {
            select(index);
        }
    }

    /** Selects the current database again and flushes, so that a reader which waits for the next key receives bytes. */
    public void keepalive() throws IOException {
        select(Math.max(0, db));
        flush();
    }

    private void select(int index) throws IOException {
        if (open != ValueType.STREAM) {
            requireClosed("database");
        }
        code(RdbCodes.OPCODE_SELECTDB);
        length(index);
        db = index;
    }

    private void code(int code) throws IOException {
        ensureSpace(1);
        buffer[at++] = (byte) code;
    }

    private void length(long length) throws IOException {
        ensureSpace(1 + Long.BYTES);
        if (length < 1 << 6) {
            buffer[at++] = (byte) length;
        } else if (length < 1 << 14) {
            buffer[at] = (byte) (0x40 | length >>> 8);
            buffer[at + 1] = (byte) length;
            at += 2;
        } else if (length <= 0xFFFF_FFFFL) {
            buffer[at] = (byte) RdbCodes.LENGTH_32_BIT;
            INT_BE.set(buffer, at + 1, (int) length);
            at += 1 + Integer.BYTES;
        } else {
            buffer[at] = (byte) RdbCodes.LENGTH_64_BIT;
            LONG_BE.set(buffer, at + 1, length);
            at += 1 + Long.BYTES;
        }
    }

    /** Whether the reader supports streams with idempotent producer state and nacked entries. */
    boolean writesNewestStreams() {
        return options.dialect() == RdbDialect.NEWEST || options.dialect() == RdbDialect.REDIS_8_8;
    }

    /** Writes an unsigned 64-bit number in the length encoding. */
    void number(long number) throws IOException {
        if (number >= 0) {
            length(number);
        } else {
            ensureSpace(1 + Long.BYTES);
            buffer[at] = (byte) RdbCodes.LENGTH_64_BIT;
            LONG_BE.set(buffer, at + 1, number);
            at += 1 + Long.BYTES;
        }
    }

    void longLittleEndian(long number) throws IOException {
        ensureSpace(Long.BYTES);
        LONG_LE.set(buffer, at, number);
        at += Long.BYTES;
    }

    /** Writes a stream entry id as 16 raw bytes, without a length. */
    void id(StreamId id) throws IOException {
        raw(StreamWriter.bytes(id));
    }

    void text(byte[] text) throws IOException {
        if (text.length > LONG_STRING_BYTES) { // Its compressed form would be a further copy.
            text(text.length, () -> new ByteArrayInputStream(text));
            return;
        }
        if ((text.length <= 11 && number(text))
                || (text.length > MAX_UNCOMPRESSED && lzf != null && writeCompressed(lzf, text))) {
            return;
        }
        length(text.length);
        raw(text);
    }

    /** Writes text as an integer of up to 32 bits, in 2 to 5 bytes. Returns false if it is not such an integer. */
    private boolean number(byte[] text) throws IOException {
        if (text.length == 0 || text[0] > '9') {
            return false;
        }
        long value = DecimalText.parse(text);
        if (value != (int) value) {
            return false;
        }
        ensureSpace(5);
        if (value == (byte) value) {
            buffer[at] = (byte) (0xC0 | RdbCodes.STRING_INT8);
            buffer[at + 1] = (byte) value;
            at += 2;
        } else if (value == (short) value) {
            buffer[at] = (byte) (0xC0 | RdbCodes.STRING_INT16);
            buffer[at + 1] = (byte) value;
            buffer[at + 2] = (byte) (value >> 8);
            at += 3;
        } else {
            buffer[at] = (byte) (0xC0 | RdbCodes.STRING_INT32);
            INT_BE.set(buffer, at + 1, Integer.reverseBytes((int) value));
            at += 5;
        }
        return true;
    }

    private boolean writeCompressed(Lzf compressor, byte[] text) throws IOException {
        int limit = text.length - MIN_SAVED;
        if (compressed.length < limit) {
            compressed = new byte[Math.max(limit, 4096)];
        }
        int compressedBytes = compressor.compress(text, compressed, limit);
        if (compressedBytes > 0) {
            compressedLengths(compressedBytes, text.length);
            raw(compressed, compressedBytes);
        }
        if (compressed.length > MAX_KEPT) {
            compressed = new byte[0];
        }
        return compressedBytes > 0;
    }

    private void compressedLengths(long compressedBytes, int length) throws IOException {
        code(0xC0 | RdbCodes.STRING_LZF);
        length(compressedBytes);
        length(length);
    }

    private void raw(byte[] bytes) throws IOException {
        raw(bytes, bytes.length);
    }

    private void raw(byte[] bytes, int count) throws IOException {
        int from = 0;
        while (count - from > buffer.length - at) {
            int part = buffer.length - at;
            System.arraycopy(bytes, from, buffer, at, part);
            at += part;
            from += part;
            flush();
        }
        System.arraycopy(bytes, from, buffer, at, count - from);
        at += count - from;
    }

    private void ensureSpace(int bytes) throws IOException {
        if (buffer.length - at < bytes) {
            flush();
        }
    }
}
