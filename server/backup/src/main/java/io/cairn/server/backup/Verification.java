package io.cairn.server.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks every file of an archive against its checksum, and that the latest archived write can be restored. Files that
 * are pruned during the check are not reported.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Verification {
    private final Archive archive;
    private final Catalog catalog;
    private final Set<String> faults = new LinkedHashSet<>();
    private final Set<Path> checked = new HashSet<>();
    private long files;
    private long bytes;

    private Verification(Archive archive, Catalog catalog) {
        this.archive = archive;
        this.catalog = catalog;
    }

    /** Verifies an archive. */
    public static Verification of(Archive archive) throws IOException {
        Verification verification = new Verification(archive, Catalog.read(archive));
        verification.run();
        return verification;
    }

    /** The errors found, each with the name of a file; empty if the archive is intact. */
    public List<String> faults() {
        return List.copyOf(faults);
    }

    /** The contents that were verified. */
    public Catalog catalog() {
        return catalog;
    }

    /** The files that were ignored because they are not part of the archive. */
    public List<Path> strayFiles() throws IOException {
        return archive.strayFiles();
    }

    /** The number of files read. */
    public long files() {
        return files;
    }

    /** The number of bytes read. */
    public long bytes() {
        return bytes;
    }

    private void run() throws IOException {
        catalog.unreadable().values().forEach(this::fault);
        List<Manifest> bases = catalog.bases();
        for (Manifest base : bases) {
            check(archive.manifest(base.name()), () -> {});
            for (Manifest.RowFile file : base.files()) {
                rows(bases, file);
            }
        }
        List<Timeline> timelines = catalog.timelines();
        for (Timeline timeline : timelines) {
            for (LogPart part : timeline.parts()) {
                check(part.file(), part::check);
            }
            CorruptBackupException missing = catalog.missingAfter(timeline);
            if (missing != null) {
                fault(missing);
            }
        }
        missingManifests(bases);
        if (bases.isEmpty()) {
            faults.add("directory " + archive.root().resolve(Archive.BASES)
                    + " holds no base backup, so nothing can be restored");
        } else if (timelines.get(timelines.size() - 1).bases().isEmpty()) {
            fault(catalog.withoutBase(timelines.get(timelines.size() - 1)));
        }
    }

    private void fault(IOException e) {
        faults.add(String.valueOf(e.getMessage()));
    }

    private interface Check {
        void run() throws IOException;
    }

    /** Checks a file unless that was done before; returns false if it does not exist. */
    private boolean check(Path file, Check check) throws IOException {
        try {
            if (checked.add(file)) {
                long length = Files.size(file);
                check.run();
                files++;
                bytes += length;
            }
        } catch (NoSuchFileException e) {
            return false;
        } catch (CorruptBackupException e) {
            fault(e);
        }
        return true;
    }

    private void rows(List<Manifest> bases, Manifest.RowFile file) throws IOException {
        Path stored = archive.rows(file);
        boolean exists = check(stored, () -> {
            if (!Sums.of(stored, Sums.Pace.FAST).equals(file.sum())) {
                throw CorruptBackupException.checksumMismatch(stored);
            }
        });
        if (!exists) {
            bases.stream()
                    .filter(base -> base.has(file.sum()) && Files.exists(archive.manifest(base.name())))
                    .findFirst()
                    .ifPresent(base -> fault(archive.missing(file, base)));
        }
    }

    /**
     * Pruning deletes from the front, so the predecessor of any base backup but the first of its timeline must exist.
     */
    private void missingManifests(List<Manifest> bases) {
        for (int i = 1; i < bases.size(); i++) {
            Manifest base = bases.get(i);
            Manifest previous = bases.get(i - 1);
            String before = base.lineage().before();
            boolean isSameTimeline = catalog.timelines().stream()
                    .anyMatch(timeline -> timeline.bases().containsAll(List.of(previous, base)));
            // Version 1 pruned by the wall clock, so only a later timestamp proves that a manifest was not pruned.
            if (isSameTimeline
                    && !before.isEmpty()
                    && Moments.ofFileName(before) > previous.takenMillis()
                    && bases.stream().noneMatch(base::follows)) {
                faults.add("the manifest " + archive.manifest(before) + "* is missing: base backup " + base.name()
                        + " was taken after it");
            }
        }
    }
}
