package io.cairn.server.backup.archive;

import io.cairn.server.backup.storage.ArchiveFile;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Deletes the oldest base backups, and the data files and WAL that only they need.
 *
 * <p>Manifests are deleted first. An interrupted run therefore leaves only unreferenced files, which the next run
 * deletes.
 *
 * <p><i>Immutable.</i>
 *
 * @param bases the number of base backups deleted
 * @param bytes the space freed
 * @param pending the announcements of base backups in progress; no data files are deleted while there is one
 */
public record Pruning(int bases, long bytes, List<ArchiveFile> pending) {
    /**
     * Prunes an archive.
     *
     * @param keep the minimum number of base backups to keep, at least one
     * @param beforeMillis only base backups taken up to this time are deleted
     * @throws IOException if the archive is locked, damaged or shared by two servers, or its latest base backup is incomplete; nothing is
     *     deleted then
     */
    public static Pruning run(Archive archive, int keep, long beforeMillis) throws IOException {
        Closeable lock = archive.lock();
        try {
            List<ArchiveFile> announced =
                    archive.pending(); // before the manifests, so that no base backup is in neither list
            Catalog catalog = Catalog.read(archive);
            catalog.requireReadable();
            IOException conflict = catalog.conflict();
            if (conflict != null) {
                throw conflict;
            }
            List<Manifest> all = catalog.bases();
            if (!all.isEmpty()) {
                archive.requireComplete(all.get(all.size() - 1));
            }
            int expired = 0;
            for (int i = 0; i < all.size(); i++) { // a base backup is at least as old as any later one
                expired = all.get(i).takenMillis() <= beforeMillis ? i + 1 : expired;
            }
            int deleted = Math.max(0, Math.min(expired, all.size() - Math.max(1, keep)));
            long bytes = 0;
            for (Manifest base : all.subList(0, deleted)) {
                bytes += archive.manifest(base.name()).delete();
            }
            List<Manifest> kept = all.subList(deleted, all.size());
            bytes += deleteRows(archive, kept, announced)
                    + deleteWal(catalog, kept)
                    + new ArchivedSettings(archive).prune();
            List<ArchiveFile> pending = inProgress(announced, all);
            for (ArchiveFile file : announced) {
                bytes += pending.contains(file) ? 0 : file.delete();
            }
            return new Pruning(deleted, bytes, pending);
        } finally {
            if (lock != null) {
                lock.close();
            }
        }
    }

    /** The announcements that no manifest has superseded. */
    private static List<ArchiveFile> inProgress(List<ArchiveFile> announced, List<Manifest> bases) {
        long completed = bases.stream()
                .mapToLong(base -> base.lineage().sequence())
                .max()
                .orElse(-1);
        return announced.stream()
                .filter(file -> Long.parseLong(file.name()) > completed)
                .toList();
    }

    /**
     * Deletes the data files that none of the given base backups needs. The caller holds the lock, if there is one.
     *
     * @param announced the result of {@link Archive#pending}
     */
    public static long deleteRows(Archive archive, List<Manifest> kept, List<ArchiveFile> announced)
            throws IOException {
        long bytes = 0;
        for (ArchiveFile file : archive.unfinishedRowFiles()) {
            bytes += file.delete();
        }
        if (!inProgress(announced, kept).isEmpty()) {
            return bytes;
        }
        Set<String> needed = new HashSet<>();
        kept.forEach(base -> base.files().forEach(file -> needed.add(file.sum())));
        for (ArchiveFile file : archive.rowFiles()) {
            if (!needed.contains(file.name())) {
                if (hasNewBase(archive, kept, announced)) {
                    break;
                }
                bytes += file.delete();
            }
        }
        return bytes;
    }

    /**
     * A writer without the lock may start a base backup at any time. Another prune may delete its announcement, but only
     * once there is a manifest, so the announcements are listed first.
     */
    private static boolean hasNewBase(Archive archive, List<Manifest> kept, List<ArchiveFile> announced)
            throws IOException {
        return !announced.containsAll(archive.pending())
                || !kept.stream()
                        .map(base -> archive.manifest(base.name()))
                        .toList()
                        .containsAll(archive.manifests());
    }

    /**
     * Keeps the WAL after each remaining base backup, and all WAL of later timelines whose base backup may be still to
     * come.
     */
    private static long deleteWal(Catalog catalog, List<Manifest> kept) throws IOException {
        Set<ArchiveFile> needed = new HashSet<>();
        boolean isAfterKept = kept.isEmpty();
        for (Timeline timeline : catalog.timelines()) {
            OptionalLong oldest = timeline.bases().stream()
                    .filter(kept::contains)
                    .mapToLong(Manifest::offset)
                    .min();
            isAfterKept |= oldest.isPresent();
            long from = oldest.orElse(isAfterKept ? -1 : Long.MAX_VALUE);
            timeline.parts().stream().filter(part -> part.to() > from).forEach(part -> needed.add(part.file()));
        }
        long bytes = 0;
        for (Timeline timeline : catalog.timelines()) {
            for (LogPart part : timeline.parts()) {
                bytes += needed.add(part.file()) ? part.file().delete() : 0; // timelines share parts
            }
        }
        for (String history : catalog.archive().histories()) {
            // The server may be about to write to the directory of a current history.
            if (!kept.isEmpty() && Moments.ofFileName(history) < firstSequence(catalog, kept)) {
                catalog.archive().storage().deleteIfEmpty(Archive.LOG + "/" + history);
            }
        }
        return bytes;
    }

    private static long firstSequence(Catalog catalog, List<Manifest> kept) {
        return catalog.timelines().stream()
                .filter(timeline -> timeline.bases().stream().anyMatch(kept::contains))
                .mapToLong(Timeline::sequence)
                .min()
                .orElseThrow();
    }
}
