package io.cairn.wal;

import java.io.IOException;

/**
 * Thrown when the WAL on disk is corrupt in a way that a crash cannot explain. The files are left unchanged.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptWalException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long position;
    private final String reason;

    /**
     * Creates an exception whose message locates the corruption and tells the operator what to do.
     *
     * @param file name of the corrupt file
     * @param position WAL position up to which the data is valid, or -1 if unknown
     * @param reason what was found and what was expected
     */
    public CorruptWalException(String file, long position, String reason) {
        super("WAL is corrupt: " + reason + " (file=" + file + " position=" + position
                + "). Nothing was changed. Restore the file from a backup, or start with an empty directory and"
                + " replicate the data from another node, or copy the readable keys with cairn salvage DIR NEW");
        this.file = file;
        this.position = position;
        this.reason = reason;
    }

    /** What was found, without the location and the advice. */
    public String reason() {
        return reason;
    }

    /** The name of the corrupt file. */
    public String file() {
        return file;
    }

    /** The WAL position up to which the data is valid, or -1 if unknown. */
    public long position() {
        return position;
    }
}
