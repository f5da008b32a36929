package io.cairn.server.status;

import java.util.Locale;

/** The health of a node or a cluster, from best to worst. */
enum HealthLevel {
    OK,
    /** The server does not report its health: it is Redis, Valkey or an older Cairn. */
    UNKNOWN,
    WARNING,
    CRITICAL,
    /** The node could not be queried. */
    DOWN;

    boolean isProblem() {
        return compareTo(WARNING) >= 0;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
