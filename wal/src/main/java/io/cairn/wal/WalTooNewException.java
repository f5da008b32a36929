package io.cairn.wal;

import java.io.IOException;

/**
 * Thrown when a WAL file was written by a later release in an unsupported format. The file is left unchanged.
 *
 * <p><i>Immutable.</i>
 */
public final class WalTooNewException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception that names both versions.
     *
     * @param file name of the file
     * @param found the file's format version
     * @param supported the newest supported version
     */
    public WalTooNewException(String file, long found, int supported) {
        super("WAL file " + file + " has format version " + found + ", but the newest supported version is " + supported
                + ". Nothing was changed. Start the release that wrote it, or a later one. If there is none, the"
                + " file is corrupt: copy the readable keys with cairn salvage DIR NEW");
    }
}
