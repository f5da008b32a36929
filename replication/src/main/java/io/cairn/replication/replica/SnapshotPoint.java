package io.cairn.replication.replica;

import io.cairn.wal.WalIdentity;
import java.io.IOException;

/**
 * The replication id and offset of the snapshot that a primary is about to send.
 *
 * <p><i>Immutable.</i>
 *
 * @param id the replication id
 * @param offset stream position after the last command that the snapshot includes
 */
record SnapshotPoint(String id, long offset) {
    /** Parses {@code +FULLRESYNC id offset}. */
    static SnapshotPoint of(String line) throws IOException {
        String[] words = line.split(" ", -1);
        try {
            if (words.length > 2) {
                return new SnapshotPoint(WalIdentity.of(words[1]).id(), Long.parseLong(words[2]));
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("primary replied to PSYNC with \"" + line + "\"", e);
        }
        throw new IOException("primary replied to PSYNC with \"" + line + "\"");
    }
}
