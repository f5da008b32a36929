package io.cairn.engine.eviction;

import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.platform.files.StateFile;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file {@code EVICTION}, with which a restarted node knows its hot keys, and its size until that is counted again.
 * It holds no data and is not synced.
 *
 * <pre>
 *   file := "EVI1" live size(8) table, see {@link AccessTable#writeTo} crc32c(4) [1]
 * </pre>
 *
 * <p>Release 1.0 neither writes nor reads the last byte. Its absence shows that the size was measured in that release's way.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
record EvictionFile(long liveBytes, AccessTable table, boolean isOfFirstRelease) {
    static final String FILE = "EVICTION";

    private static final int MAGIC = 0x45564931;

    /** Replaces the file. */
    void write(Path file) throws IOException {
        StateFile.Content<DataOutputStream> body = out -> {
            out.writeLong(liveBytes);
            table.writeTo(out);
        };
        new StateFile(file).writeBinary(MAGIC, body, isOfFirstRelease ? new byte[0] : new byte[] {1});
    }

    /**
     * Reads the file.
     *
     * @throws IOException if it is missing, corrupt or of another version, or its table exceeds {@code maxTableBytes}
     */
    static EvictionFile read(Path file, long maxTableBytes) throws IOException {
        try (StateFile.BinaryInput in = new StateFile.BinaryInput(file)) {
            in.requireMagic(MAGIC);
            long liveBytes = in.readLong();
            AccessTable table = AccessTable.read(in, Math.min(maxTableBytes, Files.size(file)));
            in.requireChecksum();
            int last = in.read();
            if (last >= 0 && last != 1) {
                throw new IOException("the file has an unknown format");
            }
            return new EvictionFile(liveBytes, table, last < 0);
        }
    }
}
