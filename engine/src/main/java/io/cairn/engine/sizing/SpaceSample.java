package io.cairn.engine.sizing;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.FileSample;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.sizing.VersionOwners.Owner;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Divides the data files of a running store among a sample of its keys. The shares, the garbage and the unexplained
 * bytes add up to the size of the files.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class SpaceSample {
    private static final int MAX_DRAWS = 8192;

    /** A first sample of this size shows how large a second one can be. */
    private static final int PILOT_DRAWS = 256;

    /** A collection with a larger share of the element rows is not typical of those that a scan has missed. */
    private static final double MAX_TYPICAL_SHARE = 0.005;

    /** Limits the heap of a sample. A prefix is far shorter. */
    private static final int MAX_NAME_BYTES = 512;

    /**
     * A sampled key.
     *
     * @param name the beginning of its name
     * @param draws the number of draws on which {@code bytes} rests
     * @param bytes the disk space that it represents
     * @param keys the number of keys that it represents; 0 unless its complete meta row was drawn
     */
    public record Share(byte[] name, ValueType type, int draws, double bytes, double keys) {}

    private record Drawn(int draws, double bytes) {}

    private final DiskStore store;
    private final AppliedState state;
    private final List<Share> shares = new ArrayList<>();
    private double garbageBytes;
    private double unexplainedBytes;

    private SpaceSample(DiskStore store, AppliedState state, FileSample files) {
        this.store = store;
        this.state = state;
        this.garbageBytes = files.garbageBytes();
        this.unexplainedBytes = files.skippedBytes();
    }

    /** Takes the best sample that fits into the given time, or returns null if not even a small one does. */
    public static @Nullable SpaceSample take(DiskStore store, AppliedState state, long maxNanos) {
        long begunNanos = Stopwatch.nanos();
        FileSample files = store.sampleFiles(PILOT_DRAWS, maxNanos * 3 / 4);
        if (files == null) {
            return null;
        }
        // The first draws are the slowest. Half of the time is left for the keys of the collections.
        long pilotNanos = Math.max(1, Stopwatch.nanos() - begunNanos);
        long leftNanos = maxNanos / 2 - pilotNanos;
        long draws = Math.min(MAX_DRAWS, PILOT_DRAWS * leftNanos / pilotNanos);
        FileSample larger = draws > PILOT_DRAWS ? store.sampleFiles((int) draws, leftNanos * 3 / 2) : null;
        files = larger == null ? files : larger;
        SpaceSample sample = new SpaceSample(store, state, files);
        sample.addRows(files.rows(), begunNanos + maxNanos);
        return sample;
    }

    private void addRows(List<FileSample.Row> rows, long deadlineNanos) {
        Map<Long, Drawn> versions = new HashMap<>();
        for (FileSample.Row row : rows) {
            if (row.family().hasNamespace()) {
                add(MetaKey.namespace(row.key()), MetaKey.name(row.key()), row.header(), row);
            } else if (row.family() == Family.EXPIRES) {
                addExpiry(row, deadlineNanos);
            } else {
                versions.merge(
                        ByteBuffer.wrap(row.key()).getLong(),
                        new Drawn(row.draws(), row.bytes()),
                        (one, other) -> new Drawn(one.draws + other.draws, one.bytes + other.bytes));
            }
        }
        VersionOwners owners = new VersionOwners(store, state, versions.keySet());
        owners.search(rows.stream().filter(row -> row.family() == Family.META).toList(), deadlineNanos);
        addCollections(versions, owners);
    }

    private void addExpiry(FileSample.Row row, long deadlineNanos) {
        if (Stopwatch.nanos() - deadlineNanos >= 0) { // the type of the key needs a lookup
            unexplainedBytes += row.bytes();
            return;
        }
        byte[] metaKey = Arrays.copyOfRange(row.key(), Long.BYTES, row.key().length);
        int namespace = MetaKey.namespace(metaKey) & ~SystemRows.OF_FIELDS;
        byte[] name = MetaKey.name(metaKey);
        add(namespace, name, store.head(KeyHash.of(namespace, name), namespace, name, ReadMode.DISK_ONCE), row);
    }

    private void add(int namespace, byte[] name, byte @Nullable [] header, FileSample.Row row) {
        if (header == null || state.database(namespace, name) < 0) {
            garbageBytes += row.bytes();
        } else {
            // A long value is far more likely to be drawn than its head, and therefore gives the better count.
            boolean isCounted = row.family().hasNamespace() && (header[1] & SplitRow.HEAD) == 0;
            double keys = isCounted ? row.count() : 0;
            shares.add(new Share(shortened(name), MetaRow.type(header), row.draws(), row.bytes(), keys));
        }
    }

    /** After an unfinished scan, the typical collections that were found also represent those that were not. */
    private void addCollections(Map<Long, Drawn> versions, VersionOwners owners) {
        double maxTypicalBytes = MAX_TYPICAL_SHARE
                * versions.values().stream().mapToDouble(Drawn::bytes).sum();
        double typicalFound = 0;
        double typicalMissed = 0;
        double missed = 0;
        for (Map.Entry<Long, Drawn> version : versions.entrySet()) {
            Owner owner = owners.of(version.getKey());
            double bytes = version.getValue().bytes;
            missed += owner == null ? bytes : 0;
            typicalMissed += owner == null && bytes <= maxTypicalBytes ? bytes : 0;
            typicalFound += owner != null && owner.isInLikelyRange() && bytes <= maxTypicalBytes ? bytes : 0;
        }
        double represented = Math.min(typicalMissed, typicalFound / owners.likelyShare() - typicalFound);
        double factor = represented == 0 ? 1 : 1 + represented / typicalFound;
        versions.forEach((version, drawn) -> {
            Owner owner = owners.of(version);
            if (owner != null) {
                boolean isTypical = owner.isInLikelyRange() && drawn.bytes <= maxTypicalBytes;
                double bytes = drawn.bytes * (isTypical ? factor : 1);
                shares.add(new Share(shortened(owner.key()), owner.type(), drawn.draws, bytes, 0));
            }
        });
        if (owners.isComplete()) {
            garbageBytes += missed;
        } else {
            unexplainedBytes += missed - represented;
        }
    }

    private static byte[] shortened(byte[] name) {
        return name.length > MAX_NAME_BYTES ? Arrays.copyOf(name, MAX_NAME_BYTES) : name;
    }

    /** The sampled keys. One can occur several times, for several of its rows. */
    public List<Share> shares() {
        return shares;
    }

    /** The space of deleted and replaced rows, which awaits compaction. */
    public long garbageBytes() {
        return Math.round(garbageBytes);
    }

    /** The space of collections whose keys were not found in time, and of files that could not be sampled. */
    public long unexplainedBytes() {
        return Math.round(unexplainedBytes);
    }
}
