package io.cairn.engine.inspect;

/**
 * One defect that a {@link DirectoryCheck} found.
 *
 * <p><i>Immutable.</i>
 *
 * @param where the file, with a WAL offset if there is one, or the key or database
 * @param problem what is wrong there
 */
public record Finding(Kind kind, String where, String problem) {
    /** The kinds of defect, which differ in their consequences and their remedy. */
    public enum Kind {
        /** A file that the data depends on is corrupt or missing. */
        CORRUPT_FILE(
                true,
                "Keep a copy of the directory and check the disk. Then restore a backup into an empty directory"
                        + " (cairn backup restore), or start with an empty directory as a replica of a healthy node."
                        + " Without either, copy the readable keys with cairn salvage."),
        /** A WAL segment is corrupt, but the rows already contain all its changes. */
        CORRUPT_OLD_WAL(
                true,
                "The keys are intact, because recovery does not need this part of the WAL. Delete the .log and .side"
                        + " files of the corrupt segment and of all older ones, and take a new base backup. Replicas"
                        + " that need them get a full resync."),
        /** The files are intact, but their rows contradict each other. */
        INCONSISTENT(
                true,
                "Keep a copy of the directory and report this as a bug. Then start with an empty directory as a replica"
                        + " of a healthy node, or restore a backup (cairn backup restore). If there is neither, delete the"
                        + " named keys, run SAVE, and load the RDB file into an empty directory (cairn load)."),
        /** Rows that nothing refers to and that no garbage marker covers. */
        ORPHANED(
                false,
                "Orphaned rows waste disk space, and can contain deleted data. To remove them, start the node and run"
                        + " COMPACT PURGE, which also deletes the old WAL."),
        /** A replica skipped a command of its primary. */
        DIVERGED(false, "Start the node and run REPLICAOF with its primary's address, which starts a full resync.");

        private final boolean isError;
        private final String remedy;

        Kind(boolean isError, String remedy) {
            this.isError = isError;
            this.remedy = remedy;
        }

        /** Whether the directory is corrupt. The other kinds are warnings. */
        public boolean isError() {
            return isError;
        }

        /** What the operator should do. */
        public String remedy() {
            return remedy;
        }
    }

    @Override
    public String toString() {
        return (kind.isError() ? "error: " : "warning: ") + where + ": " + problem;
    }
}
