package io.cairn.engine.keyspace;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Accessors for a key's row in the META family, which is read in place from its bytes.
 *
 * <pre>
 *   byte 0      format version (high 4 bits, now 1), type code (low 4 bits)
 *   byte 1      bit 7: has expiry, bit 6: elements in their own rows, bit 5: fields expire, bit 4: head,
 *               bits 0-3: encoding
 *   8 bytes     expiry in Unix milliseconds, big-endian; only if bit 7 is set
 *   8 bytes     earliest expiry of a hash's fields, likewise; only if bit 5 is set
 *   payload     string: its bytes; packed collection: its elements; in rows: the version (8 bytes, big-endian)
 *               followed by type-specific data (counts, list ends)
 * </pre>
 *
 * <p>A <em>head</em> stands for a row whose long payload was not read ({@link SplitRow}). All accessors of the header
 * accept one, and those of the payload throw.
 *
 * <p>Rows are never modified in place. A change creates a new array, so a row stays valid once it has been read.
 *
 * <p><i>Immutable.</i>
 */
public final class MetaRow {
    /** The expiry time of a key that does not expire. */
    public static final long NO_EXPIRY = -1;

    private static final int FORMAT = 1;
    private static final int HAS_EXPIRY = 0x80;
    private static final int IN_ROWS = 0x40;
    private static final int FIELDS_EXPIRE = 0x20;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private MetaRow() {}

    /** A row with {@code payloadBytes} bytes of zeroes as payload, which starts at {@link #payloadStart}. */
    public static byte[] allocate(
            ValueType type, Encoding encoding, boolean inRows, long expireAtMillis, int payloadBytes) {
        boolean expires = expireAtMillis != NO_EXPIRY;
        byte[] row = new byte[(expires ? 10 : 2) + payloadBytes];
        row[0] = (byte) (FORMAT << 4 | type.code());
        row[1] = (byte) (encoding.ordinal() | (inRows ? IN_ROWS : 0) | (expires ? HAS_EXPIRY : 0));
        if (expires) {
            LONG.set(row, 2, expireAtMillis);
        }
        return row;
    }

    /** A row with a copy of {@code payload}. */
    public static byte[] of(ValueType type, Encoding encoding, boolean inRows, long expireAtMillis, byte[] payload) {
        byte[] row = allocate(type, encoding, inRows, expireAtMillis, payload.length);
        System.arraycopy(payload, 0, row, row.length - payload.length, payload.length);
        return row;
    }

    /** Returns a copy with a different expiry time ({@link #NO_EXPIRY} for none). */
    public static byte[] withExpiry(byte[] row, long expireAtMillis) {
        return with(row, expireAtMillis, fieldsExpireAtMillis(row));
    }

    /** Returns a copy of a hash's row with a different earliest field expiry ({@link #NO_EXPIRY} for none). */
    public static byte[] withFieldsExpiry(byte[] row, long firstMillis) {
        return with(row, expireAtMillis(row), firstMillis);
    }

    private static byte[] with(byte[] row, long expireAtMillis, long fieldsMillis) {
        boolean expires = expireAtMillis != NO_EXPIRY;
        boolean fieldsExpire = fieldsMillis != NO_EXPIRY;
        int start = SplitRow.headerBytes(row);
        int newStart = 2 + (expires ? 8 : 0) + (fieldsExpire ? 8 : 0);
        byte[] changed = new byte[newStart + row.length - start];
        changed[0] = row[0];
        changed[1] = (byte) ((row[1] & ~(HAS_EXPIRY | FIELDS_EXPIRE))
                | (expires ? HAS_EXPIRY : 0)
                | (fieldsExpire ? FIELDS_EXPIRE : 0));
        if (expires) {
            LONG.set(changed, 2, expireAtMillis);
        }
        if (fieldsExpire) {
            LONG.set(changed, newStart - 8, fieldsMillis);
        }
        System.arraycopy(row, start, changed, newStart, row.length - start);
        return changed;
    }

    /** Returns whether any bytes are the valid header of a string, followed by its value. */
    public static boolean isCompleteString(byte[] row) {
        return row.length >= 2
                && row[0] == (FORMAT << 4 | ValueType.STRING.code())
                && (row[1] & 0xFF & ~HAS_EXPIRY)
                        <= Encoding.RAW.ordinal() // no other flag, and the encoding of a string
                && row.length >= SplitRow.headerBytes(row)
                && ((row[1] & HAS_EXPIRY) == 0 || expireAtMillis(row) >= 0);
    }

    /** Type of the value. */
    public static ValueType type(byte[] row) {
        if (row[0] >>> 4 != FORMAT) {
            throw new StorageException("meta row of unknown format " + (row[0] >>> 4));
        }
        return ValueType.of(row[0] & 0x0F);
    }

    /** Encoding of the value. */
    public static Encoding encoding(byte[] row) {
        return Encoding.of(row[1] & 0x0F);
    }

    /** The name that OBJECT ENCODING replies. */
    public static String objectEncoding(byte[] row) {
        return encoding(row).objectEncoding(type(row), inRows(row));
    }

    /** Returns whether the elements are stored in their own rows (ROWS, SCORES) under {@link #version}. */
    public static boolean inRows(byte[] row) {
        return (row[1] & IN_ROWS) != 0;
    }

    /** Expiry in Unix milliseconds, or {@link #NO_EXPIRY}. */
    public static long expireAtMillis(byte[] row) {
        return (row[1] & HAS_EXPIRY) != 0 ? (long) LONG.get(row, 2) : NO_EXPIRY;
    }

    /** Returns the earliest expiry of a hash's fields in Unix milliseconds, or {@link #NO_EXPIRY}. */
    public static long fieldsExpireAtMillis(byte[] row) {
        return (row[1] & FIELDS_EXPIRE) != 0 ? (long) LONG.get(row, SplitRow.headerBytes(row) - 8) : NO_EXPIRY;
    }

    /** Returns the earliest expiry of the key or one of its fields in Unix milliseconds, or {@link #NO_EXPIRY}. */
    public static long firstExpiryMillis(byte[] row) {
        long ofKey = expireAtMillis(row);
        long ofFields = fieldsExpireAtMillis(row);
        return ofKey == NO_EXPIRY || (ofFields != NO_EXPIRY && ofFields < ofKey) ? ofFields : ofKey;
    }

    /** Returns the index of the payload, which extends to the end of the row. */
    public static int payloadStart(byte[] row) {
        if ((row[1] & SplitRow.HEAD) != 0) {
            throw new StorageException("the meta row is a head, which has no payload");
        }
        return SplitRow.headerBytes(row);
    }

    /** A copy of the payload. */
    public static byte[] payload(byte[] row) {
        return Arrays.copyOfRange(row, payloadStart(row), row.length);
    }

    /** Returns the version under which the elements are stored. Valid only if {@link #inRows}. */
    public static long version(byte[] row) {
        return (long) LONG.get(row, payloadStart(row));
    }

    /** Returns the version of a set, hash or sorted set in rows, or -1 for any other value. */
    public static long versionOfElements(byte[] row) {
        return type(row).hasMembers() && inRows(row) ? version(row) : -1;
    }

    /** Reads a big-endian long at offset {@code at} of the payload. */
    public static long payloadLong(byte[] row, int at) {
        return (long) LONG.get(row, payloadStart(row) + at);
    }

    /** Writes a big-endian long into the payload of a row that has not been shared yet. */
    public static void payloadLong(byte[] row, int at, long value) {
        LONG.set(row, payloadStart(row) + at, value);
    }
}
