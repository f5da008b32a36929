package io.cairn.engine.inspect;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The result of a {@link DirectoryCheck}. It counts all findings, but keeps only the first ones of each kind.
 *
 * <p><i>Confined to the checking thread, then to the caller.</i>
 */
public final class CheckReport {
    private static final int MAX_KEPT_PER_KIND = 100;

    private final List<Finding> findings = new ArrayList<>();
    private final long[] counts = new long[Finding.Kind.values().length];
    private final List<String> notes = new ArrayList<>();
    long files;
    long keys;
    long appliedOffset;
    long walStart;
    long walEnd;

    CheckReport() {}

    void add(Finding.Kind kind, String where, String problem) {
        if (counts[kind.ordinal()]++ < MAX_KEPT_PER_KIND) {
            findings.add(new Finding(kind, where, problem));
        }
    }

    void note(String note) {
        notes.add(note);
    }

    /** The first findings of each kind, in the order in which they were found. */
    public List<Finding> findings() {
        return List.copyOf(findings);
    }

    /** Facts that are not defects, such as what a crash left and which checks were skipped. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** The number of findings that make the directory corrupt. */
    public long errors() {
        return count(true);
    }

    /** The number of other findings. */
    public long warnings() {
        return count(false);
    }

    private long count(boolean areErrors) {
        return Arrays.stream(Finding.Kind.values())
                .filter(kind -> kind.isError() == areErrors)
                .mapToLong(kind -> counts[kind.ordinal()])
                .sum();
    }

    /** The number of SST, blob and image files and WAL segments whose checksums were read. */
    public long files() {
        return files;
    }

    /** The number of keys that were checked, which are those at the {@link #appliedOffset}. */
    public long keys() {
        return keys;
    }

    /** The WAL offset up to which the rows contain all changes. */
    public long appliedOffset() {
        return appliedOffset;
    }

    /** The first offset of the WAL. */
    public long walStart() {
        return walStart;
    }

    /** The offset after the last complete record of the WAL. */
    public long walEnd() {
        return walEnd;
    }
}
