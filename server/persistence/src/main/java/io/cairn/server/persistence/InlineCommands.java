package io.cairn.server.persistence;

import io.cairn.engine.resp.ArgumentSplitter;
import io.cairn.engine.resp.ProtocolException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads inline commands, one per line and quoted as in redis-cli. Skips empty lines and lines that start with
 * {@code #}.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class InlineCommands implements CommandReader {
    private static final int FIRST_BYTES = 1 << 18;

    /** A line is on the heap as text, as words and as rows, and its buffer grows by copying. */
    private static final int MAX_BYTES = (int) Math.min(Integer.MAX_VALUE - 16, MAX_COMMAND_BYTES / 4);

    private static final int WORD_BYTES = 32;

    private final Path file;
    private final long start;
    private final FileInput input;
    private final Charset charset;
    private final int unit; // The size of a line feed in bytes.
    private final long opened; // The position at which reading started.
    private long lines; // The number of lines read since then.
    private byte[] buffer = new byte[FIRST_BYTES];
    private int at;
    private int limit;

    /**
     * @param start the position of the file's first line
     * @param position the position of the first line to read
     * @param charset UTF-16 in either byte order; any other charset is read as raw bytes
     */
    InlineCommands(Path file, long start, long position, Charset charset) throws IOException {
        this.file = file;
        this.start = start;
        this.input = new FileInput(file, position);
        this.charset = charset;
        this.opened = input.position();
        this.unit = isWide(charset) ? 2 : 1;
    }

    private static boolean isWide(Charset charset) {
        return charset.equals(StandardCharsets.UTF_16LE) || charset.equals(StandardCharsets.UTF_16BE);
    }

    @Override
    public long position() {
        return input.position() - (limit - at);
    }

    @Override
    public byte @Nullable [][] next() throws IOException {
        while (true) {
            int end = lineEnd();
            if (end == at && limit == at) {
                return null;
            }
            lines++;
            if (end - at > FIRST_BYTES && blanks(at, end) * WORD_BYTES > MAX_COMMAND_BYTES / 2) {
                throw CommandReader.tooLarge(file, place(position()));
            }
            List<byte[]> words = words(at, end);
            if (words == null) {
                throw new ProtocolException("unbalanced quotes, or no space after a closing quote");
            }
            at = Math.min(limit, end + unit);
            if (!words.isEmpty() && !isComment(words.get(0))) {
                return words.toArray(byte[][]::new);
            }
        }
    }

    private long blanks(int from, int to) {
        return IntStream.range(from, to)
                .filter(i -> buffer[i] == ' ' || buffer[i] == '\t')
                .count();
    }

    private static boolean isComment(byte[] word) {
        return word.length > 0 && word[0] == '#';
    }

    private @Nullable List<byte[]> words(int from, int to) {
        if (unit == 1) {
            return ArgumentSplitter.split(buffer, from, to);
        }
        byte[] line = new String(buffer, from, to - from, charset).getBytes(StandardCharsets.UTF_8);
        return ArgumentSplitter.split(line, 0, line.length);
    }

    /** Returns the end of the line that starts at {@link #at}: its line feed, or the end of the file. */
    private int lineEnd() throws IOException {
        int looked = 0;
        while (true) {
            for (int i = at + looked; i + unit <= limit; i += unit) {
                if (isLineFeed(i)) {
                    return i;
                }
                looked += unit;
            }
            if (!fill()) {
                return limit;
            }
        }
    }

    private boolean isLineFeed(int index) {
        if (unit == 1) {
            return buffer[index] == '\n';
        }
        boolean littleEndian = charset.equals(StandardCharsets.UTF_16LE);
        return buffer[littleEndian ? index : index + 1] == '\n' && buffer[littleEndian ? index + 1 : index] == 0;
    }

    private boolean fill() throws IOException {
        if (at > 0) {
            System.arraycopy(buffer, at, buffer, 0, limit - at);
            limit -= at;
            at = 0;
        } else if (limit == buffer.length) {
            if (limit == MAX_BYTES) {
                throw CommandReader.tooLarge(file, "position " + position());
            }
            buffer = Arrays.copyOf(buffer, (int) Math.min(MAX_BYTES, 2L * limit));
        }
        int read = input.read(ByteBuffer.wrap(buffer, limit, buffer.length - limit));
        limit += read;
        return read > 0;
    }

    @Override
    public String place(long position) throws IOException {
        long before = 0;
        try (InlineCommands skipped = new InlineCommands(file, start, start, charset)) {
            while (skipped.position() < opened) {
                int end = skipped.lineEnd();
                skipped.at = Math.min(skipped.limit, end + unit);
                before++;
            }
        }
        return "line " + (before + lines);
    }

    @Override
    public void close() throws IOException {
        input.close();
    }
}
