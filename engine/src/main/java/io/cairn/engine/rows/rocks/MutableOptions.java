package io.cairn.engine.rows.rocks;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.rocksdb.MutableColumnFamilyOptions;

/**
 * The options of a column family that change while its database is open.
 *
 * <p><i>Immutable.</i>
 *
 * @param fileBytes the size of the files that compactions write
 * @param compactionBytes the limit on the size of one compaction
 * @param blobCutoff the share of the blob files, oldest first, whose live values compactions move to new files
 * @param isCompressed whether compactions compress as they are configured to, or not at all
 */
public record MutableOptions(
        LevelTargets targets, long fileBytes, long compactionBytes, double blobCutoff, boolean isCompressed) {
    public MutableOptions withBlobCutoff(double cutoff) {
        return new MutableOptions(targets, fileBytes, compactionBytes, cutoff, isCompressed);
    }

    /**
     * Returns the changes that turn these options into the next ones.
     *
     * @param compression returns the options for a value of {@link #isCompressed}
     */
    List<MutableColumnFamilyOptions> changesTo(
            MutableOptions next, Function<Boolean, Map<String, String>> compression) {
        List<MutableColumnFamilyOptions> changes = new ArrayList<>();
        if (!next.targets.equals(targets) || next.fileBytes != fileBytes || next.compactionBytes != compactionBytes) {
            MutableColumnFamilyOptions.MutableColumnFamilyOptionsBuilder sizes = MutableColumnFamilyOptions.builder()
                    .setTargetFileSizeBase(next.fileBytes)
                    .setMaxCompactionBytes(next.compactionBytes);
            if (!next.targets.equals(targets)) {
                next.targets.applyTo(sizes);
            }
            changes.add(sizes.build());
        }
        if (next.blobCutoff != blobCutoff) { // the builder cannot set a fraction in every locale
            changes.add(FractionalOptions.change("blob_garbage_collection_age_cutoff", next.blobCutoff));
        }
        if (next.isCompressed != isCompressed) {
            changes.add(OptionString.change(compression.apply(next.isCompressed)));
        }
        return changes;
    }
}
