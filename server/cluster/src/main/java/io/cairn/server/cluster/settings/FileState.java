package io.cairn.server.cluster.settings;

import java.util.Locale;

/** How the value in a node's files relates to the shared one. */
enum FileState {
    /** The two are equal. */
    CURRENT,
    /** The shared value is newer. */
    STALE,
    /** The files had this value before the node first had the shared one, so it is unknown which is newer. */
    UNKNOWN,
    /** The value was edited after the last shared change. */
    EDITED,
    /** The value was saved or loaded on a replica, in place of the shared one. */
    LOCAL,
    /** The value was edited, but would undo a shared change. */
    CONFLICT;

    /** The name in files and replies. */
    String code() {
        return name().toLowerCase(Locale.ROOT);
    }
}
