package io.cairn.engine.rows.rocks;

import io.cairn.platform.SystemError;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Verifies the checksums of a RocksDB manifest, which RocksDB itself reads only when it opens the database.
 *
 * <pre>
 *   file   := block*                  of 32 KiB; the last one may be shorter
 *   block  := record* padding         fewer than 7 bytes of padding
 *   record := crc(4) length(2) type(1) payload
 * </pre>
 *
 * <p>Integers are little-endian. The checksum is a masked CRC32C of the type and the payload.
 *
 * <p><i>Immutable.</i>
 */
final class ManifestFile {
    static final int BLOCK_BYTES = 32 << 10;
    static final int HEADER_BYTES = 7;

    private ManifestFile() {}

    /**
     * Returns the file offset after the last of the consecutive intact records from {@code from} to {@code to}. A
     * missing file or an unreadable sector ends them too.
     */
    static long intactEnd(Directory directory, String name, long from, long to) throws IOException {
        long end = from;
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        try (OpenFile file = directory.openRead(name)) {
            for (long at = from; at < to; at += block.limit()) {
                block.clear().limit((int) Math.min(BLOCK_BYTES - at % BLOCK_BYTES, to - at));
                int read = file.readFully(block, at);
                int intact = intactBytes(block, read);
                end = intact > 0 ? at + intact : end;
                if (read < block.limit() || read - intact >= HEADER_BYTES) {
                    break;
                }
            }
        } catch (IOException e) {
            if (!SystemError.isDataLoss(e)) {
                throw e;
            }
        }
        return end;
    }

    private static int intactBytes(ByteBuffer block, int bytes) {
        int at = 0;
        while (bytes - at >= HEADER_BYTES) {
            int length = Short.toUnsignedInt(block.getShort(at + Integer.BYTES));
            if (length > bytes - at - HEADER_BYTES) {
                break;
            }
            CRC32C crc = new CRC32C();
            crc.update(block.array(), at + HEADER_BYTES - 1, length + 1);
            if (BlobFile.masked(crc) != block.getInt(at)) {
                break;
            }
            at += HEADER_BYTES + length;
        }
        return at;
    }
}
