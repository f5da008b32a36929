package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;

/**
 * Reads hashes with field expiration in the encodings of Redis 7.4 and Valkey 9.
 *
 * <pre>
 *   Redis 22   := count ( expiry field value )*           expiry: a length; 0 for none, else Unix milliseconds
 *   Redis 23   := listpack of field, value, expiry
 *   Redis 24   := first(8) count ( expiry field value )*  expiry: 0 for none, else milliseconds after first - 1
 *   Redis 25   := first(8) listpack of field, value, expiry; expiry as in 23
 *   Valkey 22  := count ( field value expiry(8) )*        expiry: -1 for none
 * </pre>
 */
final class TimedHashReader {
    private static final long NEVER = -1;

    /** Redis stores field expiry times in 48 bits. */
    private static final long MAX_MILLIS = (1L << 48) - 2;

    private final RdbSource source;
    private final EntrySink sink;
    private final Duplicates duplicates;

    TimedHashReader(RdbSource source, EntrySink sink, Duplicates duplicates) {
        this.source = source;
        this.sink = sink;
        this.duplicates = duplicates;
    }

    /** Reads a hash in one of the Redis encodings; returns false if it is empty. */
    boolean read(int type, int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        boolean hasFirst = type == RdbCodes.TYPE_HASH_METADATA || type == RdbCodes.TYPE_HASH_LISTPACK_EX;
        long first = hasFirst ? source.longLittleEndian() : 0;
        return (type == RdbCodes.TYPE_HASH_METADATA || type == RdbCodes.TYPE_HASH_METADATA_PRE_GA)
                ? plain(hasFirst, first, db, key, expireAtMillis)
                : listpack(db, key, expireAtMillis);
    }

    private boolean plain(boolean relative, long first, int db, byte[] key, long expireAtMillis)
            throws IOException, BadEncodingException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.beginTimedHash(db, key, expireAtMillis, count, 0);
        for (long i = 0; i < count; i++) {
            long expiry = source.length();
            long expiryMillis = expiry == 0 ? NEVER : checked(relative ? first + (expiry - 1) : expiry);
            sink.timedPair(field(source.string()), source.string(), expiryMillis);
            source.release();
        }
        sink.end();
        return true;
    }

    private boolean listpack(int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        Listpack blob = source.listpack();
        if (blob.count() % 3 != 0) {
            throw new BadEncodingException("number of elements is not a multiple of three: " + blob.count());
        }
        int count = blob.count() / 3;
        if (count == 0) {
            return false;
        }
        sink.beginTimedHash(db, key, expireAtMillis, count, 0);
        for (int i = 0; i < count; i++) {
            byte[] field = field(blob.next());
            byte[] value = blob.next();
            long expiry = number(blob.next());
            sink.timedPair(field, value, expiry == 0 ? NEVER : checked(expiry));
        }
        sink.end();
        return true;
    }

    private long valkeyExpiry() throws IOException, BadEncodingException {
        long expiry = source.longLittleEndian();
        return expiry == NEVER ? NEVER : checked(expiry);
    }

    /** Reads a hash in Valkey's encoding; returns false if it is empty. */
    boolean readValkey(int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        long count = source.length();
        if (count == 0) {
            return false;
        }
        sink.beginTimedHash(db, key, expireAtMillis, count, 0);
        for (long i = 0; i < count; i++) {
            sink.timedPair(field(source.string()), source.string(), valkeyExpiry());
            source.release();
        }
        sink.end();
        return true;
    }

    private byte[] field(byte[] field) throws BadEncodingException {
        if (!duplicates.add(field)) {
            throw new BadEncodingException("duplicate element: " + KeyText.of(field));
        }
        return field;
    }

    /** Parses an expiry time from a listpack, which may have at most 15 digits. */
    private static long number(byte[] text) throws BadEncodingException {
        long number = 0;
        for (byte digit : text) {
            if (digit < '0' || digit > '9' || text.length > 15) {
                throw new BadEncodingException("field expiry time is not a number");
            }
            number = number * 10 + digit - '0';
        }
        return number;
    }

    private static long checked(long expiryMillis) throws BadEncodingException {
        if (expiryMillis < 0 || expiryMillis > MAX_MILLIS) {
            throw new BadEncodingException("field expiry time is out of range: " + expiryMillis);
        }
        return expiryMillis;
    }
}
