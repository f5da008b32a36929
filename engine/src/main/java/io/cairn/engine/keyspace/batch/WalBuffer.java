package io.cairn.engine.keyspace.batch;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.heap.HeapLimit;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The WAL bytes of a batch: consecutive commands encoded as RESP arrays of bulk strings.
 *
 * <p>Large arguments are referenced rather than copied, so they must not change until the batch ends.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class WalBuffer {
    private static final int INITIAL = 16 << 10;
    private static final int KEPT_BY_WORKERS = (int) HeapLimit.THREAD_BUFFER.bytes(); // there are dozens of them
    private static final int KEPT_BY_LOOPS = 2 * LargeRows.THRESHOLD_BYTES;
    private static final int REFERRED_BYTES = 16 << 10;
    private static final int FRAME_BYTES = 16; // per argument: its length prefix and line terminators
    private static final int FEW = 64;
    private static final byte[] MULTI = RequestEncoder.encode("MULTI");
    private static final byte[] EXEC = RequestEncoder.encode("EXEC");
    private static final byte[] SELECT = "SELECT".getBytes(StandardCharsets.US_ASCII);

    /** A large argument that belongs at index {@code at} of the buffer. */
    private record Referred(int at, byte[] arg) {}

    private final List<Referred> referred = new ArrayList<>(0);
    private final int keptBytes;
    private byte[] bytes = new byte[INITIAL];
    private int size;
    private int referredBytes;

    /** An event loop keeps enough capacity for a full batch, because a pipeline fills one after another. */
    WalBuffer(boolean isOnLoop) {
        keptBytes = isOnLoop ? KEPT_BY_LOOPS : KEPT_BY_WORKERS;
    }

    int size() {
        return size + referredBytes;
    }

    /** Returns all bytes as consecutive buffers. */
    List<ByteBuffer> parts() {
        if (referred.isEmpty()) {
            return List.of(ByteBuffer.wrap(bytes, 0, size));
        }
        List<ByteBuffer> parts = new ArrayList<>();
        int from = 0;
        for (Referred large : referred) {
            parts.add(ByteBuffer.wrap(bytes, from, large.at - from));
            parts.add(ByteBuffer.wrap(large.arg));
            from = large.at;
        }
        parts.add(ByteBuffer.wrap(bytes, from, size - from));
        return parts;
    }

    /** Estimates the bytes that are copied when a command is appended. */
    static long copiedBytes(byte[][] args) {
        long copied = FRAME_BYTES;
        for (byte[] arg : args) {
            copied += FRAME_BYTES + (arg.length < REFERRED_BYTES ? arg.length : 0);
        }
        return copied;
    }

    /** Reserves capacity in one step, because repeated growth keeps several copies of the array on the heap. */
    void expect(long copied) {
        reserve((int) Math.min(copied, 1 << 30));
    }

    void append(byte[][] args) {
        if (args.length > FEW) {
            expect(copiedBytes(args));
        }
        header('*', args.length);
        for (byte[] arg : args) {
            header('$', arg.length);
            if (arg.length < REFERRED_BYTES) {
                reserve(arg.length + 2);
                System.arraycopy(arg, 0, bytes, size, arg.length);
                size += arg.length;
            } else {
                refer(arg);
            }
            bytes[size++] = '\r';
            bytes[size++] = '\n';
        }
    }

    private void refer(byte[] arg) {
        reserve(2);
        referredBytes = Math.addExact(referredBytes, arg.length);
        referred.add(new Referred(size, arg));
    }

    void appendMulti() {
        raw(MULTI);
    }

    void appendExec() {
        raw(EXEC);
    }

    void appendSelect(int db) {
        append(new byte[][] {SELECT, Integer.toString(db).getBytes(StandardCharsets.US_ASCII)});
    }

    /** Truncates the buffer to an earlier {@link #size}. */
    void truncate(int to) {
        while (!referred.isEmpty() && size() > to && startOfLastReferred() >= to) {
            referredBytes -= referred.remove(referred.size() - 1).arg.length;
        }
        size = to - referredBytes;
    }

    private int startOfLastReferred() {
        Referred last = referred.get(referred.size() - 1);
        return last.at + referredBytes - last.arg.length;
    }

    void clear() {
        size = 0;
        referredBytes = 0;
        referred.clear();
        if (bytes.length > keptBytes) {
            bytes = new byte[INITIAL];
        }
    }

    private void raw(byte[] constant) {
        reserve(constant.length);
        System.arraycopy(constant, 0, bytes, size, constant.length);
        size += constant.length;
    }

    private void header(char type, int length) {
        reserve(RequestEncoder.MAX_HEADER_BYTES);
        size = RequestEncoder.putHeader(bytes, size, type, length);
    }

    private void reserve(int more) {
        if (bytes.length - size < more) {
            int wanted = Math.max(Math.addExact(size, more), Math.min(bytes.length, 1 << 29) * 2);
            bytes = Arrays.copyOf(bytes, wanted);
        }
    }
}
