package io.cairn.engine.keyspace.state;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ScoreKeys;
import io.cairn.engine.rows.SplitRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import net.jpountz.xxhash.XXHash64;
import net.jpountz.xxhash.XXHashFactory;
import org.jspecify.annotations.Nullable;

/**
 * A sum of the uncompressed sizes of rows, by column family, with the updates that these rows cause in the
 * {@link RowSample}. The size of a row is what RocksDB's table properties count for it, and depends only on the row, so
 * that a deletion subtracts exactly what the insertion added.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class RowSizes {
    private static final Family[] FAMILIES = Family.values();
    private static final XXHash64 HASH = XXHashFactory.safeInstance().hash64();
    private static final long ID_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private static final int MIN_HEADER_BYTES = 2;
    private static final int HEAD_LENGTH_BYTES = 3;

    /** An element is judged by this much of its beginning, so that a count never loads a huge one into the heap. */
    private static final int MAX_JUDGED_BYTES = 256 << 10;

    private final long[] bytes = new long[FAMILIES.length];
    private final List<RowSample.Update> updates = new ArrayList<>();
    private long blobBytes;
    private double threshold;
    private int maxUpdates = 3 * RowSample.TARGET_ROWS;

    /** Creates a sum of 0 that samples no rows. */
    public RowSizes() {
        this(Double.MAX_VALUE);
    }

    /** Creates a sum of 0 that samples the rows above a priority. */
    RowSizes(double threshold) {
        this.threshold = threshold;
    }

    /**
     * Records the change of a key: of its meta row, its value row and its expiry index entries.
     *
     * @param before the complete meta row or its head, or null if the key did not exist
     * @param after the complete meta row, or its head if the value row is unchanged, or null if the key is deleted
     */
    public void changeKey(int namespace, byte[] name, byte @Nullable [] before, byte @Nullable [] after) {
        long hash = hash(name);
        boolean changesValue = after == null || !SplitRow.isHead(after);
        if (before != null) {
            addKey(-1, namespace, name, hash, before, changesValue ? () -> before : null);
        }
        if (after != null) {
            addKey(1, namespace, name, hash, after, changesValue ? () -> after : null);
        }
    }

    /**
     * Adds a stored key.
     *
     * @param row the complete meta row or its head
     * @param valueRow reads the value row if that is sampled; returns null if it is unreadable
     */
    public void addKey(int namespace, byte[] name, byte[] row, Supplier<byte @Nullable []> valueRow) {
        addKey(1, namespace, name, hash(name), row, SplitRow.isHead(row) ? valueRow : () -> row);
    }

    private void addKey(
            int sign,
            int namespace,
            byte[] name,
            long hash,
            byte[] row,
            @Nullable Supplier<byte @Nullable []> valueRow) {
        int keyBytes = MetaKey.NAMESPACE_BYTES + name.length;
        long entryBytes = (long) keyBytes + BlockModel.KEY_SUFFIX_BYTES;
        int headerBytes = SplitRow.headerBytes(row);
        boolean isSplit = SplitRow.hasValueRow(row);
        int metaBytes = isSplit ? headerBytes + HEAD_LENGTH_BYTES : row.length;
        bytes[Family.META.ordinal()] += sign * (entryBytes + metaBytes);
        Candidate meta = candidate(sign, Family.META, hash, namespace, keyBytes, metaBytes);
        if (meta != null) {
            sample(meta, MetaKey.of(namespace, name), SplitRow.isLong(row) ? SplitRow.head(row) : row, 0);
        }
        if (isSplit) {
            int payloadBytes = SplitRow.payloadBytes(row);
            bytes[Family.VALUES.ordinal()] += sign * (entryBytes + headerBytes + payloadBytes);
            Candidate value =
                    valueRow == null ? null : candidate(sign, Family.VALUES, hash, namespace, keyBytes, payloadBytes);
            byte[] complete = value == null || valueRow == null ? null : valueRow.get();
            if (value != null && complete != null && complete.length >= payloadBytes) {
                sample(value, MetaKey.of(namespace, name), complete, complete.length - payloadBytes);
            }
        }
        long expiryTimes = ((long) headerBytes - MIN_HEADER_BYTES) / Long.BYTES;
        bytes[Family.EXPIRES.ordinal()] += sign * expiryTimes * (entryBytes + Long.BYTES);
        Candidate expiry =
                expiryTimes == 0 ? null : candidate(sign, Family.EXPIRES, hash, namespace, keyBytes + Long.BYTES, 0);
        if (expiry != null) {
            long millis = MetaRow.expireAtMillis(row);
            long firstMillis = millis == MetaRow.NO_EXPIRY ? MetaRow.fieldsExpireAtMillis(row) : millis;
            sample(expiry, SystemRows.expiry(firstMillis, 0, name), SystemRows.EMPTY, 0);
        }
    }

    /** Adds a row of ROWS or SCORES. */
    public void addRow(Family family, byte[] key, byte[] value) {
        addRow(family, key, value.length, length -> length == value.length ? value : Arrays.copyOf(value, length));
    }

    /**
     * Adds a stored row of ROWS or SCORES.
     *
     * @param prefix reads the given number of bytes of the value, if the row is sampled
     */
    public void addRow(Family family, byte[] key, int valueBytes, IntFunction<byte[]> prefix) {
        Candidate row = countRow(1, family, key, valueBytes);
        if (row != null) {
            sample(row, key, prefix.apply(Math.min(row.valueBytes(), MAX_JUDGED_BYTES)), 0);
        }
    }

    /**
     * Subtracts a row of ROWS or SCORES.
     *
     * @param valueBytes the length of the value, or -1 if the row does not exist
     */
    public void subtractRow(Family family, byte[] key, int valueBytes) {
        if (valueBytes >= 0) {
            countRow(-1, family, key, valueBytes);
        }
    }

    private @Nullable Candidate countRow(int sign, Family family, byte[] key, int valueBytes) {
        int countedBytes = countsValue(family, key) ? valueBytes : 0;
        bytes[family.ordinal()] += sign * (key.length + (long) BlockModel.KEY_SUFFIX_BYTES);
        if (family == Family.ROWS && valueBytes >= CompressionRatios.MIN_BLOB_BYTES) {
            blobBytes += sign * (long) valueBytes;
        } else {
            bytes[family.ordinal()] += sign * (long) countedBytes;
        }
        return threshold == Double.MAX_VALUE ? null : candidate(sign, family, hash(key), 0, key.length, countedBytes);
    }

    /** The values in SCORES are empty or short, except for index nodes. Ignoring them saves a read per deletion. */
    public static boolean countsValue(Family family, byte[] key) {
        return family == Family.ROWS || ScoreKeys.isIndexNode(key);
    }

    // ---- sampling

    /** A new row that belongs to the sample. */
    private record Candidate(Family family, long id, float priority, int valueBytes) {}

    private static long hash(byte[] key) {
        return HASH.hash(key, 0, key.length, 0);
    }

    /**
     * Records the deletion of a sampled row, or returns a new row if it must be {@linkplain #sample sampled}. The priority
     * does not depend on the namespace, so nodes with the same keys sample the same ones.
     */
    private @Nullable Candidate candidate(
            int sign, Family family, long hash, int namespace, int keyBytes, int valueBytes) {
        double share = ((hash >>> 11) + 1) * 0x1p-53;
        float priority = (float) (((double) keyBytes + BlockModel.KEY_SUFFIX_BYTES + valueBytes) / share);
        if (priority <= threshold) {
            return null;
        }
        long id = hash + ((long) namespace * FAMILIES.length + family.ordinal()) * ID_MULTIPLIER;
        if (sign > 0) {
            return new Candidate(family, id, priority, valueBytes);
        }
        updates.add(new RowSample.Update(id, priority, null, null));
        return null;
    }

    private void sample(Candidate candidate, byte[] key, byte[] value, int from) {
        int rowBytes = key.length + BlockModel.KEY_SUFFIX_BYTES + candidate.valueBytes();
        double stored = BlockModel.alone(key.length, candidate.valueBytes(), BlockModel.ratio(value, from));
        RowSample.Row row =
                RowSample.Row.of(candidate.family(), rowBytes, candidate.priority(), (float) (stored / rowBytes));
        RowSample.Copy copy = RowSample.isCopied(row, threshold)
                ? new RowSample.Copy(row, key.clone(), Arrays.copyOfRange(value, from, value.length))
                : null;
        updates.add(new RowSample.Update(candidate.id(), candidate.priority(), row, copy));
        if (updates.size() > maxUpdates) {
            // A large new collection in a small store would otherwise be sampled almost completely.
            raiseThreshold(RowSample.threshold(storedBytes(CompressionRatios.NONE)) / 2);
            maxUpdates = Math.max(maxUpdates, updates.size() + RowSample.TARGET_ROWS);
        }
    }

    private void raiseThreshold(double next) {
        if (next > threshold) {
            threshold = next;
            updates.removeIf(update -> update.priority() <= next);
            updates.replaceAll(update ->
                    update.copy() == null || RowSample.isCopied(update.copy().row(), next)
                            ? update
                            : new RowSample.Update(update.id(), update.priority(), update.row(), null));
        }
    }

    double threshold() {
        return threshold;
    }

    List<RowSample.Update> updates() {
        return updates;
    }

    // ---- sums

    /** Adds another sum with its sampled rows. */
    public void add(RowSizes other) {
        addBytes(other);
        updates.addAll(other.updates);
        raiseThreshold(other.threshold);
    }

    /** Adds another sum without its sampled rows. */
    void addBytes(RowSizes other) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] += other.bytes[i];
        }
        blobBytes += other.blobBytes;
    }

    /** The size that the rows have in files with the given compression. */
    public long storedBytes(CompressionRatios ratios) {
        double sum = blobBytes * ratios.blobs();
        for (Family family : FAMILIES) {
            sum += bytes[family.ordinal()] * ratios.of(family);
        }
        return Math.round(sum);
    }
}
