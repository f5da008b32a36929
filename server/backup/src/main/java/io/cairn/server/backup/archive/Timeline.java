package io.cairn.server.backup.archive;

import io.cairn.wal.WalIdentity;
import java.util.List;

/**
 * An unbroken chain of archived WAL parts, with the base backups that lie on it. Any point from its first base backup
 * to its end can be restored.
 *
 * <p>A history normally has one timeline. It has several if a part is missing, or if the server was reset to a snapshot
 * of its disk and then wrote different data at the same offsets; those timelines share their beginning. A standalone
 * base backup is a timeline without parts.
 *
 * <p><i>Immutable.</i>
 *
 * @param history its history; empty for a standalone base backup
 * @param bases ordered by offset; empty if nothing can be restored from it
 * @param parts in order; a timeline has at least one part or base backup
 */
public record Timeline(String history, List<Manifest> bases, List<LogPart> parts) {
    /** Copies the lists. */
    public Timeline {
        bases = List.copyOf(bases);
        parts = List.copyOf(parts);
    }

    /** The first offset that can be restored, or the start of the WAL if there is no base backup. */
    public long from() {
        return bases.isEmpty() ? parts.get(0).from() : bases.get(0).offset();
    }

    /** The time that corresponds to {@link #from}, in Unix milliseconds. */
    public long fromMillis() {
        return bases.isEmpty() ? parts.get(0).firstMillis() : bases.get(0).sinceMillis();
    }

    /** The offset at which it ends. */
    public long to() {
        return parts.isEmpty() ? lastBase().offset() : lastPart().to();
    }

    /** The latest time at which the data is known to have been as at its end, in Unix milliseconds. */
    public long toMillis() {
        boolean endsWithBase = !bases.isEmpty() && lastBase().offset() == to();
        return endsWithBase ? lastBase().takenMillis() : lastWriteMillis();
    }

    /** When its last WAL record was written; 0 if there is none. */
    public long lastWriteMillis() {
        return parts.isEmpty() ? lastBase().recordMillis() : lastPart().lastMillis();
    }

    /** The {@link Manifest.Lineage#sequence} at which its history started. */
    public long sequence() {
        return history.isEmpty() ? lastBase().lineage().sequence() : Moments.ofFileName(history);
    }

    /** Whether this timeline reaches further along the same replication stream than another one. */
    public boolean continues(Timeline other) {
        return to() > other.to() && identity().isValid(other.identity().id(), other.to());
    }

    /** Whether another server archived writes that this timeline lacks, and that are later than its start. */
    boolean overlaps(Timeline other) {
        if (history.isEmpty() || other.history.isEmpty() || other.parts.isEmpty()) {
            return false;
        }
        if (history.equals(other.history)) { // copies of one data directory, or the two sides of a missing part
            return parts.stream()
                    .filter(part -> !other.parts.contains(part))
                    .findFirst()
                    .filter(own -> own.from() < other.to() && own.firstMillis() < other.lastWriteMillis())
                    .isPresent();
        }
        boolean includesOther =
                to() >= other.to() && identity().isValid(other.identity().id(), other.to());
        return !Archive.writerOf(history).equals(Archive.writerOf(other.history))
                && other.lastWriteMillis() > sequence()
                && !includesOther;
    }

    private WalIdentity identity() {
        return parts.isEmpty() ? lastBase().identity() : lastPart().identity();
    }

    /** Describes its end for a user. */
    public String end() {
        return Moments.text(toMillis()) + ", offset " + to();
    }

    Manifest lastBase() {
        return bases.get(bases.size() - 1);
    }

    public LogPart lastPart() {
        return parts.get(parts.size() - 1);
    }

    /** The parts that are replayed on top of one of its base backups. */
    public List<LogPart> partsAfter(Manifest base) {
        return parts.stream().filter(part -> part.to() > base.offset()).toList();
    }
}
