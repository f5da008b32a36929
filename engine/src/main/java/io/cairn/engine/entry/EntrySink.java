package io.cairn.engine.entry;

import io.cairn.platform.heap.HeapLimit;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.BitSet;

/**
 * Receives complete keys, one at a time.
 *
 * <pre>
 *   calls := ( string | longString | module | begin ( element | pair | scored | part )* end
 *            | beginTimedHash timedPair* end | library | index | arriving | missingEntry | accessed )*
 * </pre>
 *
 * <p>Exactly {@code count} elements are sent between {@code begin} and {@code end}: {@code element} for lists (head
 * first) and sets, {@code pair} for hashes, and {@code scored} for sorted sets. A stream has {@code count} entries and
 * is sent as {@link StreamPart}s.
 *
 * <p>{@code expireAtMillis} is Unix time in milliseconds, or -1 for no expiry. Each key is sent once. Arrays must not
 * be modified after they have been passed in.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface EntrySink {
    /** The count of a list or stream whose length is not known in advance. */
    long UNKNOWN_COUNT = -1;

    /** Longer strings may be sent with {@link #longString}. A whole one is copied several times on the heap. */
    int LONG_STRING_BYTES = (int) HeapLimit.LONG_STRING.bytes();

    /** Receives a string key. */
    void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException;

    /**
     * Receives a string key whose value may not fit in a small heap. A sink that overrides this method reads the value
     * during the call and need not read all of it. The default buffers the whole value.
     */
    default void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        byte[] whole = value.readNBytes(length); // allocates as data arrives, since the length is untrusted
        if (whole.length < length) {
            throw new EOFException("string is shorter than its declared length");
        }
        string(db, key, expireAtMillis, whole);
    }

    /** Receives a key of any module type. The sink reads the value during the call and need not read all of it. */
    void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException;

    /**
     * Begins a collection with {@code count} elements. The count is at least one, except for a stream. It is
     * {@link #UNKNOWN_COUNT} only for very long lists and for streams read from an RDB file. The count may come from
     * untrusted input and must not size an unbounded allocation.
     */
    void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException;

    /** Receives the next list element or set member. */
    void element(byte[] element) throws IOException;

    /** Receives the next hash field and its value. */
    void pair(byte[] field, byte[] value) throws IOException;

    /**
     * Begins a hash with expiring fields, which are sent with {@link #timedPair}. A sink that does not store field
     * expiry treats it as an ordinary hash.
     *
     * @param firstMillis a lower bound on the earliest field expiry, in Unix milliseconds
     */
    default void beginTimedHash(int db, byte[] key, long expireAtMillis, long count, long firstMillis)
            throws IOException {
        begin(db, key, expireAtMillis, ValueType.HASH, count);
    }

    /** Receives the next hash field, its value and its expiry in Unix milliseconds (-1 for none). */
    default void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        pair(field, value);
    }

    /** Receives the next sorted set member and its score. */
    void scored(byte[] member, double score) throws IOException;

    /** Receives the next part of a stream. */
    void part(StreamPart part) throws IOException;

    /**
     * Receives a function library, between keys. A sink that does not store libraries ignores it.
     *
     * @param code the complete source, whose first line names the library
     */
    default void library(byte[] code) throws IOException {}

    /** Receives the definition of a search index, between keys. A sink that does not store them ignores it. */
    default void index(IndexDefinition index) throws IOException {}

    /**
     * Receives, between keys, a set of slots that are still being imported from another shard. Their keys are sent
     * along with the others. A sink may ignore this call.
     *
     * @param move the name of the slot migration
     */
    default void arriving(String move, BitSet slots) throws IOException {}

    /** Whether the sink requests the calls of {@link #missingEntry}. They cost one read per pending entry of a stored stream. */
    default boolean wantsMissingEntries() {
        return false;
    }

    /**
     * Receives, before a stream begins, the ID of an entry that it may lack, but that is pending or to which a producer's
     * message ID refers. The IDs have no order, and can repeat. A sink may ignore this call.
     */
    default void missingEntry(int db, byte[] key, StreamId id) throws IOException {}

    /** Receives the access statistics of the key that was sent last, between keys. A sink may ignore this call. */
    default void accessed(int db, byte[] key, long expireAtMillis, KeyAccess access) throws IOException {}

    /** Ends the key that {@code begin} started. */
    void end() throws IOException;

    /** Reads every value completely and keeps nothing. Subclasses override the calls that they need. */
    class Discarding implements EntrySink {
        @Override
        public void string(int db, byte[] key, long expireAtMillis, byte[] value) {}

        @Override
        public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value)
                throws IOException {
            value.transferTo(OutputStream.nullOutputStream());
        }

        @Override
        public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value)
                throws IOException {
            for (ModuleValue.Field field = value.next(); field != null; field = value.next()) {
                if (field instanceof ModuleValue.Text text) {
                    text.bytes().transferTo(OutputStream.nullOutputStream());
                }
            }
        }

        @Override
        public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {}

        @Override
        public void element(byte[] element) {}

        @Override
        public void pair(byte[] field, byte[] value) {}

        @Override
        public void scored(byte[] member, double score) {}

        @Override
        public void part(StreamPart part) {}

        @Override
        public void end() {}
    }
}
