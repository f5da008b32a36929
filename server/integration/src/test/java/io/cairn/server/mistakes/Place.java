package io.cairn.server.mistakes;

/** Where a machine can have a key, in the order of the effort to recover it. */
enum Place {
    /** The node returns the key. */
    SERVED,
    CUT_OFF,
    REPLACED,
    /** The key is in the data directory, even if the node is down or refuses to return it. */
    DIRECTORY,
    /** A timeline of the archive that has no key in common with a later one, and thus is the last of its data set. */
    LAST_TIMELINE,
    /** Any other timeline. Pruning may delete it. */
    EARLIER_TIMELINE;

    boolean isInArchive() {
        return this == LAST_TIMELINE || this == EARLIER_TIMELINE;
    }
}
