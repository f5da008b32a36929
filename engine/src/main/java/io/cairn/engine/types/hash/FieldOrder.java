package io.cairn.engine.types.hash;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.MemberHash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * The insertion order of a hash that is in rows only because of its size. Redis keeps such a hash in a listpack, and
 * clients rely on its order.
 *
 * <pre>
 *   meta payload := version(8) count(8) [hash(4){count}]    hash: the {@link MemberHash} of each field, oldest first
 * </pre>
 *
 * <p>Reading all fields in order buffers them. The order is therefore dropped when the hash exceeds
 * {@link #FIELDS_MAX} fields, when a field or value exceeds {@link #ELEMENT_BYTES_MAX} bytes, and with the
 * {@code hashtable} encoding. Rows of earlier releases have none. Fields with equal hashes may swap their places.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class FieldOrder {
    private static final int FIELDS_MAX = 1024;
    private static final int ELEMENT_BYTES_MAX = 1024;
    private static final int START = 2 * Long.BYTES;

    private byte[] hashes = ElementRows.NOTHING;
    private boolean isKept = true;

    /** Starts the order of a hash whose fields have yet to be put in rows. */
    FieldOrder() {}

    /** Continues the order in the meta row of a hash in rows, if it has one. */
    FieldOrder(byte[] meta) {
        hashes = Arrays.copyOfRange(meta, MetaRow.payloadStart(meta) + START, meta.length);
        isKept = hashes.length > 0;
    }

    /** Returns whether the meta row of a hash in rows has an order. */
    static boolean isIn(byte[] meta) {
        return meta.length > MetaRow.payloadStart(meta) + START;
    }

    /** Records that a field was set. Returns whether that changes the meta row. */
    boolean put(byte[] rowKey, byte[] field, byte[] value, boolean isNew) {
        if (!isKept) {
            return false;
        }
        if (Math.max(field.length, value.length) > ELEMENT_BYTES_MAX
                || (isNew && hashes.length == FIELDS_MAX * Integer.BYTES)) {
            drop();
            return true;
        }
        if (isNew) {
            hashes = Arrays.copyOf(hashes, hashes.length + Integer.BYTES);
            System.arraycopy(rowKey, ElementRows.HASH_START, hashes, hashes.length - Integer.BYTES, Integer.BYTES);
        }
        return isNew;
    }

    /** Records that the field with this row key was removed. */
    void remove(byte[] rowKey) {
        int hash = ByteBuffer.wrap(rowKey).getInt(ElementRows.HASH_START);
        ByteBuffer all = ByteBuffer.wrap(hashes);
        while (all.hasRemaining()) {
            if (all.getInt() == hash) {
                byte[] others = Arrays.copyOf(hashes, hashes.length - Integer.BYTES);
                all.get(others, all.position() - Integer.BYTES, all.remaining());
                hashes = others;
            }
        }
    }

    /** Stops keeping the order. */
    void drop() {
        hashes = ElementRows.NOTHING;
        isKept = false;
    }

    /** Builds the meta row of the hash. */
    byte[] meta(Encoding encoding, long expireAtMillis, long version, long count) {
        byte[] head = ElementRows.meta(ValueType.HASH, encoding, expireAtMillis, version, count);
        byte[] row = Arrays.copyOf(head, head.length + hashes.length);
        System.arraycopy(hashes, 0, row, head.length, hashes.length);
        return row;
    }

    /** Puts fields into the order of a meta row. Any that it does not list come last. */
    static <T> List<T> sorted(byte[] meta, List<T> fields, Function<T, Element> element) {
        long[] byHash = new long[fields.size()]; // the hash of each field, and its index
        for (int i = 0; i < byHash.length; i++) {
            byHash[i] = (long) MemberHash.of(element.apply(fields.get(i)).member()) << Integer.SIZE | i;
        }
        Arrays.sort(byHash);
        boolean[] isTaken = new boolean[byHash.length];
        List<T> sorted = new ArrayList<>(byHash.length);
        ByteBuffer order = ByteBuffer.wrap(meta).position(MetaRow.payloadStart(meta) + START);
        while (order.hasRemaining()) {
            long hash = order.getInt();
            int found = Arrays.binarySearch(byHash, hash << Integer.SIZE);
            for (int at = found < 0 ? -found - 1 : found;
                    at < byHash.length && byHash[at] >> Integer.SIZE == hash;
                    at++) {
                int index = (int) byHash[at];
                if (!isTaken[index]) {
                    isTaken[index] = true;
                    sorted.add(fields.get(index));
                    break;
                }
            }
        }
        for (int i = 0; i < isTaken.length; i++) {
            if (!isTaken[i]) {
                sorted.add(fields.get(i));
            }
        }
        return sorted;
    }
}
