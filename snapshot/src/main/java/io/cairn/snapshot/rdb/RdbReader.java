package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.KeyAccess;
import io.cairn.engine.entry.ModuleId;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one RDB stream of Redis or Valkey, and passes its keys to a sink.
 *
 * <ul>
 *   <li>A version is never refused for being new, because a changed layout gets a new type number. An unknown type or
 *       opcode cannot be skipped, so it ends the read with an exception that names it.
 *   <li>Strings, lists, sets, sorted sets and hashes are supported in every encoding that Redis has written.
 *   <li>An array or a value of an unknown module type is refused with the name of its key, or skipped and logged if the options say so.
 *   <li>The input is untrusted. Invalid data causes a {@link CorruptRdbException}, and memory is allocated only for
 *       bytes  that have arrived.
 *   <li>For a plain collection, the {@code count} passed to the sink's {@code begin} is the unverified count from the
 *       stream. Either exactly that many elements follow or an exception is thrown.
 *   <li>Duplicates are detected among the first 262,144 elements of a collection. Later duplicates, and duplicate keys,
 *       are left to the code that stores them.
 *   <li>An element is read into the heap under an {@link ElementHeap}, and one that is too large for that is refused.
 *   <li>Empty collections are skipped. Expired keys are passed on like any other. Auxiliary module data is skipped with
 *       a warning.
 * </ul>
 *
 * <p>Call {@link #read} once; it stops right after the checksum. Any further bytes that it read from the input are
 * available from {@link #rest}.
 *
 * <p>The checksum is at the end, so a sink must keep the data invisible until then. Versions below 5 have no checksum.
 * Lists of types 14 and 18 have no element count, and beyond 16 MiB are passed on without one. The opcodes 107 and 121
 * of Redis Enterprise are ignored.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public final class RdbReader {
    private static final Logger log = LoggerFactory.getLogger(RdbReader.class);

    /** The highest possible version number. */
    public static final int MAX_VERSION = RdbCodes.MAX_VERSION;

    private final HashTemplates templates;
    private final RdbSource source;
    private final RdbReadOptions options;
    private int version;
    private int db;
    private long keys;
    private long emptyKeys;
    private long skippedKeys;
    private long resumePosition;
    private int resumeDb;

    /** Creates a reader for one stream. */
    public RdbReader(RdbInput input, RdbReadOptions options) {
        this.source = new RdbSource(input, options);
        this.options = options;
        this.templates = new HashTemplates(source, HeapLimit.HASH_TEMPLATES.bytes());
    }

    /**
     * Makes {@link #read} skip the keys that an earlier load already delivered: all that end at or before a position
     * that {@link RdbEvents#key} reported. The checksum still covers all bytes, so it detects a changed stream.
     */
    public void resumeAfter(long position, int selectedDb) {
        resumePosition = position;
        resumeDb = selectedDb;
    }

    /**
     * Reads to the end of the stream; returns its length in bytes.
     *
     * @throws RdbException if the stream cannot be loaded
     * @throws IOException if the input or the sink throws it
     */
    public long read(EntrySink sink, RdbEvents events) throws IOException {
        try (ElementHeap heap = new ElementHeap()) {
            return read(sink, events, bytes -> {
                if (bytes == 0) {
                    heap.release();
                } else {
                    heap.cover(bytes);
                }
            });
        }
    }

    /**
     * Like {@link #read(EntrySink, RdbEvents)}, for a command, which has a reservation of its own and must not wait for another.
     *
     * @param heap receives the length of each large element before that is read, and 0 after it
     */
    public long read(EntrySink sink, RdbEvents events, LongConsumer heap) throws IOException {
        source.reportHeapTo(heap);
        version = readHeader();
        events.version(version);
        ValueReader values = new ValueReader(source, sink, version, templates);
        long expireAtMillis = -1;
        KeyAccess access = null;
        while (true) {
            source.release();
            int opcode = source.unsignedByte();
            if (version < RdbCodes.FIRST_WITH_CHECKSUM
                    && opcode < RdbCodes.OPCODE_EXPIRETIME_MS
                    && opcode >= RdbCodes.OPCODE_ENTERPRISE_LRU) {
                // A corrupted version number must not disable the checksum that would detect the corruption.
                throw source.corrupt("opcode=" + opcode + " in version=" + version);
            }
            switch (opcode) {
                case RdbCodes.OPCODE_EXPIRETIME -> expireAtMillis = expiry(source.intLittleEndian() * 1000L);
                case RdbCodes.OPCODE_EXPIRETIME_MS -> expireAtMillis = expiry(source.longLittleEndian());
                case RdbCodes.OPCODE_FREQ -> access = new KeyAccess(true, source.unsignedByte());
                case RdbCodes.OPCODE_IDLE -> access = new KeyAccess(false, source.length());
                case RdbCodes.OPCODE_SELECTDB -> db = database();
                case RdbCodes.OPCODE_RESIZEDB -> events.databaseSize(db, source.length(), source.length());
                case RdbCodes.OPCODE_AUX -> aux(sink, events, KeyText.of(source.string()), source.string());
                case RdbCodes.OPCODE_MODULE_AUX -> moduleData(sink, events);
                case RdbCodes.OPCODE_KEY_META -> {
                    if (RdbCodes.isValkey(version)) {
                        slotImport(sink);
                    } else {
                        skipKeyMeta();
                    }
                }
                case RdbCodes.OPCODE_HASH_TEMPLATE -> {
                    if (!RdbCodes.hasTemplates(version)) {
                        throw unknownOpcode(opcode);
                    }
                    templates.define();
                }
                case RdbCodes.OPCODE_ENTERPRISE_LRU, RdbCodes.OPCODE_ENTERPRISE_SLOT -> {
                    if (RdbCodes.isValkey(version)) {
                        throw unknownOpcode(opcode);
                    }
                    source.number();
                }
                case RdbCodes.OPCODE_FUNCTION2 -> library(sink, source.string());
                case RdbCodes.OPCODE_FUNCTION_PRE_GA -> libraryOfReleaseCandidate(sink);
                case RdbCodes.OPCODE_SLOT_INFO -> {
                    source.length();
                    source.length();
                    source.length();
                    events.slotRecord();
                }
                case RdbCodes.OPCODE_EOF -> {
                    verifyChecksum();
                    if (emptyKeys > 0) {
                        log.warn("empty keys skipped count={}", emptyKeys);
                    }
                    if (skippedKeys > 0) {
                        log.warn("keys of unsupported types skipped count={}", skippedKeys);
                    }
                    return source.position();
                }
                default -> {
                    if (source.position() <= resumePosition) {
                        source.skip(resumePosition - source.position());
                        db = resumeDb;
                    } else {
                        byte[] key = name(opcode);
                        if (value(opcode, key, values, expireAtMillis, events) && access != null) {
                            sink.accessed(db, key, expireAtMillis, access);
                        }
                        events.key(db, source.position());
                    }
                    expireAtMillis = -1;
                    access = null;
                }
            }
        }
    }

    /**
     * Reads the type and value of a DUMP payload instead of a stream, and passes them to the sink as a key with an empty name.
     *
     * @param payloadVersion the version in the payload's footer
     * @param heap receives the length of each large element before that is read, and 0 after it
     * @return the number of bytes consumed
     */
    public long readValue(int payloadVersion, EntrySink sink, LongConsumer heap) throws IOException {
        source.reportHeapTo(heap);
        version = payloadVersion;
        int type = source.unsignedByte();
        if (type >= RdbCodes.FIRST_OPCODE) {
            throw unknownOpcode(type);
        }
        value(type, new byte[0], new ValueReader(source, sink, version, templates), -1, RdbEvents.NONE);
        source.release();
        return source.position();
    }

    /** Whether all listpacks so far are encoded alike by every release of Redis and Valkey. */
    public boolean hasOnlyPortableListpacks() {
        return source.isPortable();
    }

    /** The bytes that were read from the input after the end of the RDB. They belong to the caller. */
    public ByteBuffer rest() {
        return source.rest();
    }

    /** The RDB version, 0 before the header was read. */
    public int version() {
        return version;
    }

    /** The number of keys passed to the sink so far. */
    public long keys() {
        return keys;
    }

    /** The number of empty collections skipped so far. */
    public long emptyKeys() {
        return emptyKeys;
    }

    /** The number of bytes consumed so far. */
    public long position() {
        return source.position();
    }

    /** Reads only the magic number and returns the version, for a caller that does not call {@link #read}. */
    public int readHeader() throws IOException {
        String magic = new String(source.bytes(9), StandardCharsets.ISO_8859_1);
        boolean isValkey = magic.matches("VALKEY[0-9]{3}");
        if (!isValkey && !magic.matches("REDIS[0-9]{4}")) {
            throw source.corrupt("the stream does not begin with REDIS and a version:");
        }
        int number = Integer.parseInt(magic.substring(isValkey ? 6 : 5));
        if (number < 1) {
            throw source.corrupt("version=" + number);
        }
        if (isValkey != RdbCodes.isValkey(number)) {
            throw new UnsupportedRdbVersionException(number, source.position());
        }
        return number;
    }

    /**
     * Maps a negative expiry time, which could be mistaken for "no expiry" or be invalid, to the earliest valid time.
     */
    private static long expiry(long millis) {
        return millis < -1 ? 0 : millis;
    }

    /**
     * Reads a function library in the format of the Redis 7.0 release candidates, with separate name, engine and
     * description.
     */
    private void libraryOfReleaseCandidate(EntrySink sink) throws IOException {
        String name = KeyText.of(source.string());
        String engine = KeyText.of(source.string());
        if (source.length() != 0) {
            source.skipString();
        }
        byte[] header =
                ("#!" + engine.toLowerCase(Locale.ROOT) + " name=" + name + "\n").getBytes(StandardCharsets.UTF_8);
        byte[] code = source.string();
        byte[] whole = Arrays.copyOf(header, header.length + code.length);
        System.arraycopy(code, 0, whole, header.length, code.length);
        library(sink, whole);
    }

    private void library(EntrySink sink, byte[] code) throws IOException {
        try {
            byte[] whole = FunctionLibrary.of(code).code();
            if (source.position() > resumePosition) {
                sink.library(whole);
            }
        } catch (IllegalArgumentException e) {
            throw source.corrupt("invalid function library: " + e.getMessage());
        }
    }

    private void aux(EntrySink sink, RdbEvents events, String name, byte[] value) throws IOException {
        if (name.equals(RdbWriter.MISSING_ENTRY)) {
            missingEntry(sink, value);
            return;
        }
        if (name.equals(RdbWriter.ARRIVING)) {
            String text = new String(value, StandardCharsets.ISO_8859_1);
            int colon = text.lastIndexOf(':');
            BitSet slots = slots(() -> SlotRanges.of(text.substring(colon + 1)));
            sink.arriving(text.substring(0, Math.max(0, colon)), slots);
        }
        if (name.equals(RdbWriter.INDEX)) {
            try {
                index(sink, IndexDefinition.decode(value));
            } catch (IllegalArgumentException e) {
                throw source.corrupt(String.valueOf(e.getMessage()));
            }
        }
        if (name.equals("slot-info")) { // Valkey's form of OPCODE_SLOT_INFO
            events.slotRecord();
        }
        events.aux(name, value);
    }

    private void missingEntry(EntrySink sink, byte[] value) throws IOException {
        if (value.length < RdbWriter.MISSING_ENTRY_BYTES) {
            throw source.corrupt(RdbWriter.MISSING_ENTRY + " has only " + value.length + " bytes");
        }
        ByteBuffer fields = ByteBuffer.wrap(value);
        byte[] key = Arrays.copyOfRange(value, RdbWriter.MISSING_ENTRY_BYTES, value.length);
        sink.missingEntry(fields.getInt(), key, new StreamId(fields.getLong(), fields.getLong()));
    }

    private void index(EntrySink sink, IndexDefinition index) throws IOException {
        if (source.position() > resumePosition) {
            sink.index(index);
        }
    }

    /**
     * Reads a slot import that was in progress on the writing server: its name, the number of ranges, and the first and
     * last slot of each.
     */
    private void slotImport(EntrySink sink) throws IOException {
        String move = new String(source.string(), StandardCharsets.ISO_8859_1);
        BitSet slots = new BitSet();
        for (long ranges = source.length(); ranges > 0; ranges--) {
            long first = source.length();
            long last = source.length();
            slots.or(slots(() -> SlotRanges.of(first + "-" + last)));
        }
        sink.arriving(move, slots);
    }

    private BitSet slots(Supplier<BitSet> parser) throws CorruptRdbException {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw source.corrupt("invalid slot import: " + e.getMessage());
        }
    }

    private int database() throws IOException {
        long index = source.length();
        if (index >= options.databases()) {
            throw new DatabaseOutOfRangeException(index, options.databases(), source.position());
        }
        return (int) index;
    }

    /** Reads the name of a key. If none follows an unknown type, that number was an opcode. */
    private byte[] name(int type) throws IOException {
        if (type >= RdbCodes.FIRST_OPCODE) {
            throw unknownOpcode(type);
        }
        try {
            return source.string();
        } catch (CorruptRdbException e) {
            throw type <= RdbCodes.TYPE_HASH_TEMPLATE_ARRAY_REF ? e : unknownOpcode(type);
        }
    }

    private RdbException unknownOpcode(int opcode) {
        return RdbCodes.mayHaveAdditions(version)
                ? new UnsupportedRdbContentException(
                        "RDB opcode " + opcode + " (" + RdbCodes.opcodeName(opcode, version)
                                + ") is not supported: version=" + version,
                        source.position())
                : source.corrupt("opcode=" + opcode);
    }

    /** Reads the value of a key, and returns whether it was passed to the sink. */
    private boolean value(int type, byte[] key, ValueReader values, long expireAtMillis, RdbEvents events)
            throws IOException {
        ModuleId module = type == RdbCodes.TYPE_MODULE ? ModuleId.of(source.number()) : null;
        if (module != null && values.readModule(module, db, key, expireAtMillis)) {
            keys++;
            return true;
        }
        if (!RdbCodes.isSupportedType(type, version)) {
            skipValue(
                    type, RdbCodes.typeName(type, version) + (module == null ? "" : " " + module.name()), key, events);
        } else if (values.read(type, db, key, expireAtMillis)) {
            keys++;
            return true;
        } else {
            emptyKeys++;
        }
        return false;
    }

    private void skipValue(int type, String typeName, byte[] key, RdbEvents events) throws IOException {
        boolean isSkippable =
                type == RdbCodes.TYPE_MODULE || (type == RdbCodes.TYPE_ARRAY && !RdbCodes.isValkey(version));
        if (!isSkippable || !options.skipUnsupported()) {
            throw new UnsupportedRdbTypeException(type, typeName, isSkippable, db, KeyText.of(key), source.position());
        }
        long from = source.position();
        if (type == RdbCodes.TYPE_MODULE) {
            skipTagged();
        } else {
            skipArray();
        }
        skippedKeys++;
        events.unsupported(db, key, typeName, source.position() - from);
    }

    /** Skips an array: its count, an optional insertion index, and an index, a tag and a value for each element. */
    private void skipArray() throws IOException {
        long count = source.length();
        if (source.length() != 0) {
            source.number();
        }
        for (; count > 0; count--) {
            source.number();
            long tag = source.length();
            switch ((int) Math.min(tag, Integer.MAX_VALUE)) {
                case RdbCodes.ARRAY_STRING, RdbCodes.ARRAY_SHORT_STRING -> source.skipString();
                case RdbCodes.ARRAY_INTEGER, RdbCodes.ARRAY_DOUBLE -> source.skip(8);
                default -> throw source.corrupt("array element with tag=" + tag);
            }
        }
    }

    /** Reads auxiliary module data: the module id, the tagged "when" value, then tagged values up to an end tag. */
    private void moduleData(EntrySink sink, RdbEvents events) throws IOException {
        long from = source.position();
        ModuleId module = ModuleId.of(source.number());
        if (source.length() != RdbCodes.MODULE_UINT) {
            throw source.corrupt("module data lacks its 'when' value");
        }
        source.number();
        if (module.name().equals(ValueType.INDEX.typeName())) {
            ModuleFields fields = new ModuleFields(source, module.version());
            List<IndexDefinition> indexes = SearchReader.read(fields);
            for (IndexDefinition index : indexes) {
                index(sink, index);
            }
            fields.skip();
            if (indexes.stream().anyMatch(SearchReader::isUnreadable)) {
                events.unsupportedModuleData(module.name() + " (some or all search indexes)", source.position() - from);
            }
            return;
        }
        skipTagged();
        events.unsupportedModuleData(module.name(), source.position() - from);
    }

    /** Skips the module metadata of the next key: a count of classes, each with four bytes and tagged values. */
    private void skipKeyMeta() throws IOException {
        for (long classes = source.length(); classes > 0; classes--) {
            source.skip(4);
            skipTagged();
        }
    }

    private void skipTagged() throws IOException {
        new ModuleFields(source, 0).skip();
    }

    private void verifyChecksum() throws IOException {
        if (version < RdbCodes.FIRST_WITH_CHECKSUM) {
            return;
        }
        long actual = source.crc();
        long stated = source.longLittleEndian();
        if (options.checksum() && stated != 0 && stated != actual) {
            throw source.corrupt("checksum=" + Long.toHexString(stated) + " does not match the computed "
                    + Long.toHexString(actual));
        }
    }
}
