package io.cairn.server.command.functions;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.rows.LargeRows;
import io.cairn.server.command.CommandException;
import io.cairn.snapshot.rdb.Crc64;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The payload of FUNCTION DUMP and FUNCTION RESTORE.
 *
 * <pre>
 *   payload := ( F5 code )* RDB version(2, little endian) CRC-64 of all that precedes(8, little endian)
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
final class LibraryPayload {
    private static final int WRITTEN_VERSION = 10;

    /** Libraries are encoded alike in all versions. */
    private static final String HEADER = "REDIS0010";

    private static final int FOOTER_BYTES = 10;
    private static final int CRC_BYTES = 8;
    private static final int LIBRARY = 0xF5;

    private LibraryPayload() {}

    static byte[] of(List<FunctionLibrary> libraries) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        RdbWriter writer = new RdbWriter(RdbOutput.to(bytes), RdbWriteOptions.FILE.withChecksum(false));
        try {
            for (FunctionLibrary library : libraries) {
                writer.library(library.code());
            }
            writer.flush();
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error on an in-memory buffer", e);
        }
        ByteBuffer payload = ByteBuffer.allocate(bytes.size() + FOOTER_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(bytes.toByteArray())
                .putShort((short) WRITTEN_VERSION);
        byte[] all = payload.array();
        payload.putLong(Crc64.update(0, all, 0, all.length - CRC_BYTES));
        return all;
    }

    static List<FunctionLibrary> read(byte[] payload) {
        checkFooter(payload);
        int bytes = payload.length - FOOTER_BYTES;
        ByteBuffer stream = ByteBuffer.allocate(HEADER.length() + bytes + 1 + CRC_BYTES)
                .put(HEADER.getBytes(StandardCharsets.US_ASCII))
                .put(payload, 0, bytes)
                .put((byte) 0xFF)
                .putLong(0);
        int length = stream.capacity();
        Collected libraries = new Collected();
        RdbReadOptions options = RdbReadOptions.DEFAULT.withChecksum(false);
        RdbReader reader = new RdbReader(RdbInput.from(stream.flip()), options);
        try {
            if (bytes > 0 && (payload[0] & 0xFF) != LIBRARY) {
                throw new CommandException("ERR given type is not a function");
            }
            long readBytes = reader.read(libraries, RdbEvents.NONE, each -> LargeRows.reading((int) each));
            if (readBytes != length || reader.keys() > 0) {
                throw new CommandException("ERR given type is not a function");
            }
            return libraries.found;
        } catch (RdbException e) {
            throw new CommandException("ERR failed loading functions");
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error on an in-memory buffer", e);
        }
    }

    private static void checkFooter(byte[] payload) {
        if (payload.length >= FOOTER_BYTES) {
            ByteBuffer footer = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
            int version = footer.getShort(payload.length - FOOTER_BYTES) & 0xFFFF;
            long stated = footer.getLong(payload.length - CRC_BYTES);
            if (version <= RdbReader.MAX_VERSION && stated == Crc64.update(0, payload, 0, payload.length - CRC_BYTES)) {
                return;
            }
        }
        throw new CommandException("ERR DUMP payload version or checksum are wrong");
    }

    private static final class Collected extends EntrySink.Discarding {
        private final List<FunctionLibrary> found = new ArrayList<>();

        @Override
        public void library(byte[] code) {
            found.add(FunctionLibrary.of(code));
        }
    }
}
