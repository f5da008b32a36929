package io.cairn.engine.inspect;

import io.cairn.wal.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * A cursor over the commands in a verified WAL record. Arguments are streamed from the file and can be read repeatedly,
 * so neither a huge value nor millions of arguments need memory.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class LoggedCommand {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int MAX_NAME_BYTES = 64;

    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
    private final RecordCursor record;
    private long bufferStart;
    private long position;
    private long offset;
    private long end;
    private long firstArgument;
    private int count;
    private int unreadArguments;
    private int unreadBytes = -1; // of the current argument, or -1 before the first
    private int db;
    private byte[] loggedName = {};
    private String name = "";

    /** Creates a cursor over whichever record is current. */
    public LoggedCommand(RecordCursor record) {
        this.record = record;
    }

    /** Moves before the command at an offset of the current record, where the stream has selected a database. */
    public void begin(long from, int selectedDb) {
        buffer.limit(0);
        end = from;
        db = selectedDb;
    }

    /** Moves to the next command, skipping keepalives. Returns false at the end of the record. */
    public boolean next() throws IOException {
        for (position = end; position < record.end(); ) {
            offset = position;
            int first = nextByte();
            count = first == '\n' ? 0 : length(first, '*');
            if (count > 0) {
                firstArgument = position;
                rewind();
                nextArgument();
                byte[] next = read(MAX_NAME_BYTES);
                if (!Arrays.equals(next, loggedName)) {
                    loggedName = next;
                    name = new String(next, StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
                }
                if (name.equals("SELECT") && nextArgument()) {
                    String index = word();
                    require(index.matches("[0-9]{1,9}"));
                    db = Integer.parseInt(index);
                }
                while (nextArgument()) {
                    // Skips to the end of the command.
                }
                end = position;
                rewind();
                return true;
            }
        }
        return false;
    }

    private String word() throws IOException {
        return new String(read(MAX_NAME_BYTES), StandardCharsets.ISO_8859_1);
    }

    /** The WAL offset of the command's first byte. */
    public long offset() {
        return offset;
    }

    /** The WAL offset after the command. */
    public long end() {
        return end;
    }

    /** The time at which this node appended the command, in Unix milliseconds. */
    public long millis() {
        return record.millis();
    }

    /** The selected database, which is 0 until the stream selects one. */
    public int db() {
        return Math.max(db, 0);
    }

    /** The name in upper case. */
    public String name() {
        return name;
    }

    /** The number of arguments, including the name. */
    public int count() {
        return count;
    }

    /** The start of the argument after the name, or an empty string. It moves to that argument. */
    public String firstArgument() throws IOException {
        rewind();
        nextArgument();
        return nextArgument() ? word() : "";
    }

    /** Moves before the first argument, which is the name. */
    public void rewind() {
        position = firstArgument;
        unreadArguments = count;
        unreadBytes = -1;
    }

    /** Skips the rest of the current argument and moves to the next. Returns false after the last. */
    public boolean nextArgument() throws IOException {
        if (unreadBytes >= 0) {
            position += unreadBytes;
            unreadBytes = -1;
            require(nextByte() == '\r' && nextByte() == '\n');
        }
        if (unreadArguments == 0) {
            return false;
        }
        unreadArguments--;
        unreadBytes = length(nextByte(), '$');
        require(unreadBytes <= record.end() - position);
        return true;
    }

    /** The number of unread bytes of the current argument. */
    public int remaining() {
        return unreadBytes;
    }

    /** Reads the next bytes of the current argument, at most {@code max}. */
    public byte[] read(int max) throws IOException {
        byte[] bytes = new byte[Math.min(max, unreadBytes)];
        for (int done = 0; done < bytes.length; ) {
            int at = buffered();
            int length = Math.min(bytes.length - done, buffer.limit() - at);
            buffer.get(at, bytes, done, length);
            done += length;
            position += length;
        }
        unreadBytes -= bytes.length;
        return bytes;
    }

    /** Parses the rest of a line such as {@code $5}. */
    private int length(int first, char expected) throws IOException {
        require(first == expected);
        long value = 0;
        int next = nextByte();
        do {
            value = value * 10 + next - '0';
            require(next >= '0' && next <= '9' && value <= Integer.MAX_VALUE);
            next = nextByte();
        } while (next != '\r');
        require(nextByte() == '\n');
        return (int) value;
    }

    private int nextByte() throws IOException {
        int at = buffered();
        position++;
        return buffer.get(at);
    }

    /** Returns the index of the current position in the buffer, which is refilled if necessary. */
    private int buffered() throws IOException {
        if (position < bufferStart || position >= bufferStart + buffer.limit()) {
            require(position < record.end());
            bufferStart = position;
            record.read(buffer.clear(), position);
        }
        return (int) (position - bufferStart);
    }

    private void require(boolean holds) throws IOException {
        if (!holds) {
            throw new IOException("the WAL has no valid command at offset " + offset + ": to skip this record, start at"
                    + " offset " + record.end());
        }
    }
}
