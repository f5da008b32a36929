package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB's version is newer than the supported ones, or belongs to an unknown version series.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbVersionException extends RdbException {
    private static final long serialVersionUID = 1;

    UnsupportedRdbVersionException(String version, int newest, long position) {
        super("RDB version " + version + " is not supported: newest=" + newest, position);
    }
}
