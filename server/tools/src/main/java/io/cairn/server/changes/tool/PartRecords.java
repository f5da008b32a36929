package io.cairn.server.changes.tool;

import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.RecordTimes;
import io.cairn.wal.RecordCursor;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * The records of an archived part of the WAL. The part is verified as a whole, and decompressed into a temporary file that
 * has no name, because commands are read more than once.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class PartRecords implements RecordCursor {
    private final LogPart part;
    private final RecordTimes times;
    private final FileChannel bytes;
    private long end;

    private PartRecords(LogPart part, RecordTimes times, FileChannel bytes) {
        this.part = part;
        this.times = times;
        this.bytes = bytes;
        this.end = part.from();
    }

    static PartRecords of(LogPart archived) throws IOException {
        LogPart part = archived.check();
        RecordTimes times = part.times();
        FileChannel bytes = FileChannel.open(
                Files.createTempFile("cairn-changes-", ".log"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        try (InputStream in = part.stream()) {
            in.transferTo(Channels.newOutputStream(bytes));
        } catch (IOException | RuntimeException e) {
            bytes.close();
            throw e;
        }
        return new PartRecords(part, times, bytes);
    }

    /** Moves before the record that contains the byte after an offset. */
    void seek(long offset) {
        end = offset;
    }

    @Override
    public boolean next() {
        long next = times.endAfter(end);
        end = Math.max(end, next);
        return next >= 0;
    }

    @Override
    public boolean verify() {
        return true;
    }

    @Override
    public void read(ByteBuffer into, long position) throws IOException {
        into.limit(into.position() + (int) Math.min(into.remaining(), end - position));
        for (long at = position - part.from(); into.hasRemaining(); ) {
            int read = bytes.read(into, at);
            if (read < 0) {
                throw new EOFException("file " + part.file() + " is truncated");
            }
            at += read;
        }
    }

    @Override
    public long end() {
        return end;
    }

    @Override
    public long millis() {
        return times.at(end);
    }

    @Override
    public void close() throws IOException {
        bytes.close();
    }
}
