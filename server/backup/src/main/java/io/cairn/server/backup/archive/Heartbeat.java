package io.cairn.server.backup.archive;

import io.cairn.platform.files.StateFile;
import io.cairn.server.backup.storage.ArchiveFile;
import java.io.IOException;

/**
 * States that the archived WAL of a history holds every write up to a time, which the WAL of an idle server cannot show.
 *
 * <pre>
 *   heartbeat = 'cairn heartbeat 1' LF (name ' ' value LF)* CRC-32C of the preceding lines LF
 * </pre>
 *
 * <p>Each history has one file, which the server replaces, so heartbeats take no more space over time, even with
 * {@code archive-command}. It counts only for a timeline that ends at its link. A stale, lost or damaged one therefore
 * shortens the range that can be restored by time, and does no other harm.
 *
 * <p><i>Immutable.</i>
 *
 * @param history the history that it describes
 * @param end the end of the archived WAL
 * @param millis a time at which the node had all writes of its primary, in Unix milliseconds
 * @param origin the node's data set and slots
 */
public record Heartbeat(String history, ChainLink end, long millis, Origin origin) {
    private static final String KIND = "cairn heartbeat";
    private static final int VERSION = 1;

    /** The contents of its file. */
    public String text() {
        return StateFile.withChecksum(KIND + " " + VERSION + "\nhistory " + history + "\noffset " + end.offset()
                + "\nchecksum " + end.checksum() + "\ntime " + millis + "\n" + origin.text());
    }

    static Heartbeat read(ArchiveFile file) throws IOException {
        String text = StateFile.verified(file.text());
        if (text == null) {
            throw CorruptBackupException.checksumMismatch(file);
        }
        Lines lines = Lines.parse(file, text, KIND, VERSION);
        return new Heartbeat(
                lines.one("history"),
                new ChainLink(lines.number("offset"), lines.one("checksum")),
                lines.number("time"),
                Origin.read(lines));
    }
}
