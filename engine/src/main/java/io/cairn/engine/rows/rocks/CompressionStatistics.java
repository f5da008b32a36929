package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the {@link CompressionRatios} of a store. The last level determines the ratio of a column family, because the
 * levels above it may be compressed less. If all files together are compressed more, their ratio applies, so that the
 * live data never appears larger than the files.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CompressionStatistics {
    private static final Logger LOG = LoggerFactory.getLogger(CompressionStatistics.class);

    /** Added to both sides of a ratio, so that the fixed overhead of a few tiny files does not determine it. */
    private static final double PRIOR_BYTES = 16 << 10;

    private record Blob(long bytes, long rawBytes) {}

    private final RocksDatabase database;
    private final Path directory;
    private final Map<Family, FamilyFiles> families = new EnumMap<>(Family.class);
    private Map<String, Blob> blobs = Map.of();

    /** Creates the statistics of the database in a directory, without reading anything. */
    public CompressionStatistics(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
    }

    /** Returns the ratios of the current files. */
    public synchronized CompressionRatios ratios() {
        Map<Family, Double> ratios = new EnumMap<>(Family.class);
        int count = 0;
        long rawBytes = 0;
        for (Family family : Family.values()) {
            FamilyFiles files = files(family);
            count += files.files().size();
            rawBytes += files.sum(FamilyFiles.Sst::rawBytes);
            double ofLastLevel = ratio(
                    files.sum(file -> files.isInLastLevel(file) ? file.bytes() : 0),
                    files.sum(file -> files.isInLastLevel(file) ? file.rawBytes() : 0));
            double ofAll = ratio(files.sum(FamilyFiles.Sst::bytes), files.sum(FamilyFiles.Sst::rawBytes));
            ratios.put(family, Math.min(ofLastLevel, ofAll));
        }
        long blobBytes = database.blobBytes(Family.ROWS);
        double ofBlobs = blobBytes > 0 ? blobRatio() : 1;
        return new CompressionRatios(ratios, ofBlobs, count, rawBytes + (long) (blobBytes / ofBlobs));
    }

    /** The size of a column family's rows divided by that of its files. A corrupt file leaves the last result in effect. */
    public synchronized double expansion(Family family) {
        FamilyFiles files;
        try {
            files = files(family);
        } catch (CorruptStoreException e) {
            LOG.debug("cannot read the properties of a file; a read of its rows reports the error", e);
            files = families.getOrDefault(family, FamilyFiles.UNKNOWN);
        }
        long rawBlobBytes = files.blobBytes() > 0 ? (long) (files.blobBytes() / blobRatio()) : 0;
        long bytes = files.sum(FamilyFiles.Sst::bytes) + files.blobBytes();
        return bytes == 0 ? 1 : (double) (files.sum(FamilyFiles.Sst::rawBytes) + rawBlobBytes) / bytes;
    }

    private FamilyFiles files(Family family) {
        FamilyFiles files = families.getOrDefault(family, FamilyFiles.UNKNOWN).updated(database, family);
        families.put(family, files);
        return files;
    }

    private static double ratio(long bytes, long rawBytes) {
        return (bytes + PRIOR_BYTES) / (rawBytes + PRIOR_BYTES);
    }

    /** RocksDB records no uncompressed size for a blob file, so each one is sampled once. */
    private double blobRatio() {
        Map<String, Blob> current = new HashMap<>();
        for (String name : database.files()) {
            try {
                if (name.endsWith(".blob")) {
                    Blob known = blobs.get(name);
                    current.put(name, known == null ? sample(directory.resolve(name)) : known);
                }
            } catch (IOException e) {
                LOG.debug("cannot sample a blob file, which a compaction may have deleted file={}", name, e);
            }
        }
        blobs = current;
        return ratio(
                current.values().stream().mapToLong(Blob::bytes).sum(),
                current.values().stream().mapToLong(Blob::rawBytes).sum());
    }

    private static Blob sample(Path file) throws IOException {
        long bytes = file.toFile().length();
        return new Blob(bytes, (long) (bytes * BlobFile.expansion(file)));
    }
}
