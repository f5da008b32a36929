package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.wal.WalReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads commands from a log sequentially, and continues as the log grows.
 *
 * <p>A log always ends at a command boundary, so a command whose first byte is present is complete. Each argument is
 * therefore read directly into an array of its final size, and a large one needs no extra memory.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class WalCommands implements Closeable {
    private static final int BUFFER_BYTES = 256 << 10;

    private record WalInput(WalReader reader) implements CommandInput {
        @Override
        public long position() {
            return reader.position();
        }

        @Override
        public long available() {
            return reader.available();
        }

        @Override
        public int read(ByteBuffer into) throws IOException {
            return reader.read(into);
        }

        @Override
        public CommandInput fork(long position) throws IOException {
            return new WalInput(reader.fork(position));
        }

        @Override
        public void close() throws IOException {
            reader.close();
        }
    }

    private record BufferInput(ByteBuffer bytes, long end) implements CommandInput {
        @Override
        public long position() {
            return end - bytes.remaining();
        }

        @Override
        public long available() {
            return bytes.remaining();
        }

        @Override
        public int read(ByteBuffer into) {
            int length = Math.min(into.remaining(), bytes.remaining());
            into.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            return length;
        }

        @Override
        public void close() {}
    }

    private final CommandInput reader;
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.REPLAY_WINDOW);
    private ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
    private final RequestDecoder decoder = RequestDecoder.ofStream();
    private LongConsumer reserve = bytes -> {};

    /** Starts at the reader's position, which must be the start of a command. Closing this object closes the reader. */
    public WalCommands(CommandInput reader) {
        this.reader = reader;
    }

    /** Creates a reader of the node's own WAL. */
    public static WalCommands of(WalReader reader) {

        return new WalCommands(new WalInput(reader));
    }

    /** Sets the receiver of the heap that a command will take once its current argument is allocated. */
    public void beforeAllocating(LongConsumer receiver) {
        reserve = receiver;
    }

    /** Returns the position of the next command. */
    public long position() {
        return reader.position() - buffer.remaining();
    }

    /** Returns the buffered bytes after the last command, which the caller must not modify or consume. */
    public ByteBuffer upcoming() {
        return buffer;
    }

    /** Returns the number of bytes after the last command. */
    long backlogBytes() throws IOException {
        return buffer.remaining() + reader.available();
    }

    /**
     * Returns a second reader of the commands after the last one, which must be closed before this one continues. If the
     * input cannot be read twice, it ends where the heap budget for the buffer does, which may be within a command.
     */
    WalCommands fork() throws IOException {
        CommandInput second = reader.fork(position());
        if (second != null) {
            return new WalCommands(second);
        }
        readAhead();
        return new WalCommands(new BufferInput(buffer.duplicate(), reader.position()));
    }

    /** Extends {@link #upcoming} to half of the heap for a window. The other half is for its keys. */
    private void readAhead() throws IOException {
        long wanted = Math.min(heap.limitBytes() / 2, backlogBytes());
        if (wanted > buffer.capacity() && heap.tryResize(wanted)) {
            resize((int) wanted);
        }
        if (buffer.remaining() > buffer.capacity() / 2) {
            return; // a short window is not worth moving the whole buffer
        }
        buffer.compact();
        try {
            while (buffer.hasRemaining()
                    && reader.read(buffer.limit(Math.min(buffer.capacity(), buffer.position() + BUFFER_BYTES))) > 0) {
                buffer.limit(buffer.capacity()); // the JDK keeps a direct buffer of the size of the largest read
            }
        } finally {
            buffer.flip();
        }
    }

    private void resize(int bytes) {
        buffer = ByteBuffer.allocate(bytes).put(buffer).flip();
    }

    /**
     * Returns the next command, or null at the end of the log. A keepalive is a command without arguments.
     *
     * @throws ProtocolException if the bytes are not a valid command
     */
    public byte @Nullable [][] next() throws IOException {
        while (true) {
            byte[][] args = decoder.next(buffer);
            if (args != null) {
                return args;
            }
            if (decoder.missingBytes() > reader.available()) {
                throw new TruncatedInputException();
            }
            if (decoder.isWithinRequest()) {
                reserve.accept(decoder.gatheredBytes() + decoder.missingBytes());
            }
            decoder.expectAll();
            if (!fill()) {
                if (decoder.isWithinRequest()) {
                    throw new TruncatedInputException();
                }
                return null;
            }
        }
    }

    /**
     * Like {@link #next()}, with a limit on the heap that the command takes.
     *
     * @throws io.cairn.engine.resp.RequestTooLargeException if the command exceeds the limit
     */
    public byte @Nullable [][] next(long maxHeapBytes) throws IOException {
        decoder.failAbove(maxHeapBytes);
        return next();
    }

    /**
     * Returns the next command if it is completely buffered, valid and within the limit. Otherwise it consumes nothing and
     * returns null, so that {@link #next(long)} decides with the limit that applies by then.
     */
    byte @Nullable [][] nextBuffered(long maxHeapBytes) {
        int start = buffer.position();
        byte[][] args;
        try {
            decoder.failAbove(maxHeapBytes);
            args = decoder.next(buffer);
        } catch (ProtocolException e) {
            args = null; // next() reports it
        }
        if (args == null) {
            decoder.abandon();
            buffer.position(start);
        }
        return args;
    }

    /** Skips an AOF annotation line such as {@code #TS:1700000000}, and returns whether there was one. */
    public boolean skipAnnotation() throws IOException {
        if (!isMore() || buffer.get(buffer.position()) != '#') {
            return false;
        }
        while (isMore()) {
            if (buffer.get() == '\n') {
                return true;
            }
        }
        throw new TruncatedInputException();
    }

    private boolean isMore() throws IOException {
        return buffer.hasRemaining() || fill();
    }

    /** Appends more input to the unread bytes. Returns false if none is available. */
    private boolean fill() throws IOException {
        if (buffer.capacity() > BUFFER_BYTES && buffer.remaining() < BUFFER_BYTES / 2) {
            resize(BUFFER_BYTES);
            heap.resize(0);
        }
        buffer.compact();
        try {
            return reader.read(buffer) > 0;
        } finally {
            buffer.flip();
        }
    }

    @Override
    public void close() throws IOException {
        heap.close();
        reader.close();
    }
}
