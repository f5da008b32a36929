package io.cairn.server.backup;

import io.cairn.engine.replay.StreamInput;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of the archived WAL. Each part is verified before any of its bytes are returned.
 *
 * <p><i>Confined to the reading thread.</i>
 */
final class ArchivedLog implements StreamInput {
    private final List<LogPart> parts;
    private final long end;
    private long position;
    private int next; // part to be opened
    private @Nullable InputStream open;
    private long openEnd;

    // The part that contains the last offset passed to millisAt.
    private int timed = -1;
    private @Nullable RecordTimes times;

    /** @param parts consecutive parts that cover the range */
    ArchivedLog(List<LogPart> parts, long from, long end) {
        this.parts = parts;
        this.position = from;
        this.end = end;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public long available() {
        return end - position;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        if (position == end) {
            return 0;
        }
        InputStream in = open;
        while (in == null || position == openEnd) {
            close();
            LogPart part = parts.get(next++);
            if (part.to() <= position) {
                continue;
            }
            part.check();
            in = part.stream();
            open = in;
            openEnd = part.to();
            in.skipNBytes(position - part.from());
        }
        int max = (int) Math.min(into.remaining(), Math.min(end, openEnd) - position);
        int read = in.read(into.array(), into.arrayOffset() + into.position(), max);
        if (read < 0) {
            throw new EOFException("file " + parts.get(next - 1).file() + " is truncated");
        }
        into.position(into.position() + read);
        position += read;
        return read;
    }

    /** The timestamp of the record that contains the byte before an offset. Offsets must not decrease between calls. */
    long millisAt(long ofPosition) throws IOException {
        RecordTimes known = times;
        while (known == null || parts.get(timed).to() < ofPosition) {
            timed++;
            known = parts.get(timed).to() < ofPosition
                    ? known
                    : parts.get(timed).times();
            times = known;
        }
        return known.at(ofPosition);
    }

    @Override
    public void close() throws IOException {
        InputStream in = open;
        open = null;
        if (in != null) {
            in.close();
        }
    }
}
