package io.cairn.engine.rows.rocks;

import java.util.ArrayList;
import java.util.List;
import org.rocksdb.MutableColumnFamilyOptions;

/**
 * The options of a column family that change while its database is open.
 *
 * <p><i>Immutable.</i>
 *
 * @param fileBytes the size of the files that compactions write
 * @param compactionBytes the limit on the size of one compaction
 * @param blobCutoff the share of the blob files, oldest first, whose live values compactions move to new files
 */
public record MutableOptions(LevelTargets targets, long fileBytes, long compactionBytes, double blobCutoff) {
    public MutableOptions withBlobCutoff(double cutoff) {
        return new MutableOptions(targets, fileBytes, compactionBytes, cutoff);
    }

    /** Returns the changes that turn these options into the next ones. */
    List<MutableColumnFamilyOptions> changesTo(MutableOptions next) {
        List<MutableColumnFamilyOptions> changes = new ArrayList<>();
        if (!equals(next.withBlobCutoff(blobCutoff))) {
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
        return changes;
    }
}
