package io.cairn.replication.primary;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.wal.Region;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first of the {@link UnsupportedCommands} in the stream that a replica is about to receive. It reads the stream rather
 * than being told by the writers, so it also covers a WAL from before a restart or a promotion. Its memory does not depend on the
 * size of a command, and it does not read long arguments.
 *
 * <p>A client may ask for a position within a command. It cannot execute that stream, and the scan ends there.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class UnsupportedScan {
    private static final int BUFFER_BYTES = 16 << 10;

    private enum State {
        /** Before the first byte of {@code *COUNT} or {@code $LENGTH}. */
        TYPE,
        NUMBER,
        /** Within an argument or the CRLF after it. */
        ARGUMENT,
        ENDED
    }

    private final UnsupportedCommands unsupported;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private final byte[] tail = new byte[UnsupportedCommands.MAX_ARGUMENT_BYTES + 2];
    private final List<String> args = new ArrayList<>();
    private State state = State.TYPE;
    private long argumentsLeft;
    private long number;
    private long bytesLeft;
    private int tailLength;
    private boolean keepsArguments;
    private @Nullable String found;

    UnsupportedScan(UnsupportedCommands unsupported) {
        this.unsupported = unsupported;
    }

    /** Returns the name of the first unsupported command so far, or null. */
    @Nullable
    String found() {
        return found;
    }

    /** Scans the next region of the stream, which is about to be read into the page cache anyway. */
    void scan(Region region) throws IOException {
        for (int at = 0; at < region.length() && state != State.ENDED; ) {
            at += skip(region.length() - at);
            buffer.clear().limit(Math.min(BUFFER_BYTES, region.length() - at));
            region.read(buffer, at);
            at += buffer.flip().remaining();
            scan(buffer);
        }
    }

    /** Scans the next bytes of the stream. */
    void scan(ByteBuffer bytes) {
        while (bytes.hasRemaining() && state != State.ENDED) {
            switch (state) {
                case TYPE -> {
                    number = 0;
                    state = bytes.get() == (argumentsLeft == 0 ? '*' : '$') ? State.NUMBER : State.ENDED;
                }
                case NUMBER -> digit(bytes.get());
                case ARGUMENT -> argument(bytes);
                case ENDED -> {}
            }
        }
    }

    private void digit(byte next) {
        if (next >= '0' && next <= '9' && number <= Integer.MAX_VALUE) {
            number = number * 10 + next - '0';
        } else if (next == '\n' && argumentsLeft == 0) {
            argumentsLeft = number;
            args.clear();
            keepsArguments = true;
            state = State.TYPE;
        } else if (next == '\n') {
            bytesLeft = number + 2;
            tailLength = 0;
            state = State.ARGUMENT;
        } else if (next != '\r') {
            state = State.ENDED;
        }
    }

    /** Skips at most the given number of the bytes that precede the tail of an argument, and returns how many. */
    private int skip(int maxBytes) {
        int skipped = state == State.ARGUMENT ? Math.clamp(bytesLeft - tail.length, 0, maxBytes) : 0;
        bytesLeft -= skipped;
        return skipped;
    }

    private void argument(ByteBuffer bytes) {
        bytes.position(bytes.position() + skip(bytes.remaining()));
        int length = (int) Math.min(bytesLeft, bytes.remaining());
        bytes.get(tail, tailLength, length);
        tailLength += length;
        bytesLeft -= length;
        if (bytesLeft > 0) {
            return;
        }
        if (keepsArguments && args.size() < UnsupportedCommands.MAX_ARGUMENTS) {
            String text = new String(tail, 0, tailLength - 2, ISO_8859_1);
            args.add(args.isEmpty() ? text.toUpperCase(Locale.ROOT) : text);
            keepsArguments = unsupported.concerns(args.getFirst());
        }
        state = State.TYPE;
        if (--argumentsLeft == 0 && keepsArguments && unsupported.lacks(args)) {
            found = args.getFirst();
            state = State.ENDED;
        }
    }
}
