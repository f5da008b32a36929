package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.state.AccessTable;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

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
record EvictionHint(long liveBytes, AccessTable table, boolean isOfFirstRelease) {
    static final String FILE = "EVICTION";

    private static final int MAGIC = 0x45564931;

    /** Replaces the file. */
    void write(Path file) throws IOException {
        Path partial = file.resolveSibling(FILE + ".new");
        try {
            CRC32C checksum = new CRC32C();
            try (DataOutputStream out = new DataOutputStream(
                    new CheckedOutputStream(new BufferedOutputStream(Files.newOutputStream(partial)), checksum))) {
                out.writeInt(MAGIC);
                out.writeLong(liveBytes);
                table.writeTo(out);
                out.writeInt((int) checksum.getValue());
                if (!isOfFirstRelease) {
                    out.write(1);
                }
            }
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /**
     * Reads the file.
     *
     * @throws IOException if it is missing, corrupt or of another version, or its table exceeds {@code maxTableBytes}
     */
    static EvictionHint read(Path file, long maxTableBytes) throws IOException {
        CRC32C checksum = new CRC32C();
        try (DataInputStream in = new DataInputStream(
                new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file)), checksum))) {
            if (in.readInt() != MAGIC) {
                throw new IOException("the file has an unknown format");
            }
            long liveBytes = in.readLong();
            AccessTable table = AccessTable.read(in, Math.min(maxTableBytes, Files.size(file)));
            int expected = (int) checksum.getValue();
            if (in.readInt() != expected) {
                throw new IOException("the file has a wrong checksum");
            }
            int last = in.read();
            if (last >= 0 && last != 1) {
                throw new IOException("the file has an unknown format");
            }
            return new EvictionHint(liveBytes, table, last < 0);
        }
    }
}
