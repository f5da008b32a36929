package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.Family;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A sample of the live rows, from which their compression ratios are estimated.
 *
 * <p>The <em>priority</em> of a row is its size divided by a hash of its key between 0 and 1. The estimate uses the rows
 * whose priority exceeds a <em>threshold</em>, which is about 1/16,384 of the size of all rows. Each of them stands for
 * that many bytes, or for itself if it is larger. The same rows therefore give the same estimate, in whatever order they
 * were written, and a commit knows without a lookup whether it affects the sample.
 *
 * <p>A sampled row is compressed alone, once. Rows that are shorter than a block also gain from their neighbours, so
 * copies of some of them are compressed together ({@link #gains}). That gain applies to their <em>stratum</em>: the rows
 * of one column family with a similar length and compressibility.
 *
 * <p>Rows are kept down to a half or a third of the threshold. When the data has shrunk further than that, the estimate
 * uses fewer rows until a {@linkplain #beginScan scan} has supplied the missing ones.
 *
 * <p><i>Guarded by the monitor of its {@link LiveSize}.</i>
 */
final class RowSample {
    static final int TARGET_ROWS = 1 << 14;

    private static final double MIN_THRESHOLD = 256;

    /** The threshold moves in steps, each of which makes the sums be computed again. */
    private static final double STEPS_PER_DOUBLING = 16;

    /** The lengths below which the strata lie, and for each of these, one in how many sampled rows is copied. */
    private static final int[] LENGTHS = {256, 1024, BlockModel.BLOCK_BYTES, Integer.MAX_VALUE};

    private static final double[] ROWS_PER_COPY = {8, 32, 128, Double.POSITIVE_INFINITY};
    private static final double REPETITIVE_RATIO = 0.25;
    private static final int STRATA_PER_FAMILY = 2 * LENGTHS.length;
    private static final Family[] FAMILIES = Family.values();
    private static final int STRATA = FAMILIES.length * STRATA_PER_FAMILY;

    /**
     * A sampled row.
     *
     * @param ratio its stored size per byte if it is compressed alone
     */
    record Row(int stratum, int bytes, float priority, float ratio) {
        static Row of(Family family, int bytes, float priority, float ratio) {
            int stratum = family.ordinal() * STRATA_PER_FAMILY + 2 * lengthClass(bytes);
            return new Row(stratum + (ratio < REPETITIVE_RATIO ? 1 : 0), bytes, priority, ratio);
        }
    }

    /** The content of a sampled row. */
    record Copy(Row row, byte[] key, byte[] value) {}

    /** The write of a row whose priority is high enough, or its deletion if {@code row} is null. */
    record Update(
            long id,
            float priority,
            @Nullable Row row,
            @Nullable Copy copy) {}

    private final Map<Long, Row> rows = new HashMap<>();
    private final Map<Long, Copy> copies = new HashMap<>();
    private final double[] weights = new double[STRATA];
    private final double[] storedAlone = new double[STRATA];
    private double[] gains = gains(List.of());

    // wanted <= kept <= complete <= threshold; the first three differ only around a scan.
    private volatile double wanted; // writers report the rows above this priority
    private double kept;
    private double complete; // no live row above this priority is missing
    private double threshold;

    /** During a scan, the rows for which it may have an outdated version. */
    private @Nullable Set<Long> superseded;

    /** Creates an empty sample for rows of at most about the given total size. */
    RowSample(long maxTotalBytes) {
        threshold = threshold(maxTotalBytes);
        complete = threshold / 3;
        kept = complete;
        wanted = complete;
    }

    /** The threshold for rows of the given total size. */
    static double threshold(long totalBytes) {
        double doublings =
                StrictMath.log(Math.max(1, (double) totalBytes / TARGET_ROWS / MIN_THRESHOLD)) / StrictMath.log(2);
        return MIN_THRESHOLD * StrictMath.pow(2, Math.floor(doublings * STEPS_PER_DOUBLING) / STEPS_PER_DOUBLING);
    }

    private static int lengthClass(int bytes) {
        int index = 0;
        while (index < LENGTHS.length - 1 && bytes >= LENGTHS[index]) {
            index++;
        }
        return index;
    }

    /** Whether a row's content is needed at a threshold. */
    static boolean isCopied(Row row, double threshold) {
        return row.priority() > threshold * ROWS_PER_COPY[lengthClass(row.bytes())];
    }

    /** The priority above which writers must report rows. It may be read without the monitor. */
    double wanted() {
        return wanted;
    }

    /**
     * Applies the updates of a commit or a scan.
     *
     * @param reportedAbove the priority at and below which updates were left out
     * @param totalBytes the size of all rows afterwards
     * @return the bytes of data that the updated rows stand for
     */
    double apply(List<Update> updates, double reportedAbove, boolean isOfScan, long totalBytes) {
        if (reportedAbove > kept) {
            keepAbove(reportedAbove);
        } else if (totalBytes > 3 * kept * TARGET_ROWS && threshold(totalBytes) > 3 * kept) {
            keepAbove(threshold(totalBytes) / 2);
        }
        Set<Long> known = superseded;
        double updatedBytes = 0;
        for (Update update : updates) {
            Row row = update.row();
            boolean isFound = isOfScan && row != null;
            if (update.priority() <= kept || (isFound && known != null && known.contains(update.id()))) {
                continue;
            }
            if (known != null && !isFound) {
                known.add(update.id());
            }
            updatedBytes += count(-1, rows.remove(update.id())) + count(1, row);
            copies.remove(update.id());
            if (row != null) {
                rows.put(update.id(), row);
            }
            Copy copy = update.copy();
            if (copy != null && isCopied(copy.row(), kept)) {
                copies.put(update.id(), copy);
            }
        }
        return updatedBytes;
    }

    private double count(int sign, @Nullable Row row) {
        if (row == null || row.priority() <= threshold) {
            return 0;
        }
        double weight = Math.max(threshold, row.bytes());
        weights[row.stratum()] += sign * weight;
        storedAlone[row.stratum()] += sign * weight * row.ratio();
        return weight;
    }

    private void keepAbove(double priority) {
        wanted = priority;
        kept = priority;
        complete = Math.max(complete, priority);
        rows.values().removeIf(row -> row.priority() <= priority);
        copies.values().removeIf(copy -> !isCopied(copy.row(), priority));
        useThreshold(Math.max(threshold, complete));
    }

    private void useThreshold(double next) {
        if (next != threshold) {
            threshold = next;
            Arrays.fill(weights, 0);
            Arrays.fill(storedAlone, 0);
            rows.values().forEach(row -> count(1, row));
        }
    }

    /** Moves the threshold to where it belongs for the size of all rows, as far as that is possible. */
    void adjust(long totalBytes) {
        useThreshold(Math.max(complete, threshold(totalBytes)));
    }

    /** The copies that the current threshold selects. */
    List<Copy> copies() {
        return copies.values().stream()
                .filter(copy -> isCopied(copy.row(), threshold))
                .toList();
    }

    /** Computes for each stratum the size of its rows in blocks, relative to their size alone. */
    static double[] gains(List<Copy> copies) {
        List<Copy> sorted = new ArrayList<>(copies);
        sorted.sort(Comparator.comparingInt((Copy copy) -> copy.row().stratum())
                .thenComparing(Copy::key, Arrays::compareUnsigned));
        double[] gains = new double[STRATA];
        Arrays.fill(gains, 1);
        for (int at = 0; at < sorted.size(); ) {
            int stratum = sorted.get(at).row().stratum();
            BlockModel block = new BlockModel(FAMILIES[stratum / STRATA_PER_FAMILY]);
            double together = 0;
            double alone = 0;
            for (; at < sorted.size() && sorted.get(at).row().stratum() == stratum; at++) {
                Copy copy = sorted.get(at);
                block.add(copy.key(), copy.value());
                alone += copy.row().bytes() * (double) copy.row().ratio();
                together += block.isFull() ? block.finish() : 0;
            }
            gains[stratum] = (together + block.finish()) / alone;
        }
        return gains;
    }

    void gains(double[] next) {
        gains = next;
    }

    /** The estimated ratios. A column family without a sampled row is so small that it counts uncompressed. */
    CompressionRatios ratios() {
        Map<Family, Double> ratios = new EnumMap<>(Family.class);
        for (Family family : FAMILIES) {
            double weight = 0;
            double stored = 0;
            for (int i = 0, stratum = family.ordinal() * STRATA_PER_FAMILY; i < STRATA_PER_FAMILY; i++, stratum++) {
                weight += weights[stratum];
                stored += storedAlone[stratum] * gains[stratum];
            }
            ratios.put(family, weight < 1 ? 1 : stored / weight);
        }
        return new CompressionRatios(ratios, ratios.getOrDefault(Family.ROWS, 1.0), 0, 0);
    }

    // ---- scans

    /** Whether the estimate needs rows that were not kept. */
    boolean isTooSmall(long totalBytes) {
        return complete > threshold(totalBytes);
    }

    /** Makes writers report more rows. The batches in progress must end before the scan begins. */
    void prepareScan(long totalBytes) {
        wanted = Math.min(kept, threshold(totalBytes) / 2);
    }

    /** Starts a scan of a checkpoint that is taken at this point. */
    void beginScan() {
        kept = wanted;
        superseded = new HashSet<>();
    }

    void endScan(boolean hasSeenAll) {
        superseded = null;
        if (hasSeenAll) {
            complete = kept;
        } else {
            keepAbove(complete);
        }
    }
}
