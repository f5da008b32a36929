package io.cairn.platform.files;

import io.cairn.platform.heap.HeapLimit;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Sorts any number of short byte strings in a fixed amount of heap.
 *
 * <p>Records that do not fit are written as sorted runs to one temporary file. That file has no name once it is open, so
 * not even a crash leaves it behind. Its failures are thrown as {@link UncheckedIOException}, so that callers do not
 * mistake them for faults of their own input.
 *
 * <p>Life cycle: {@link #add} all records, read {@link #sorted} once, {@link #close}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ExternalSort implements Closeable {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int MAX_BUFFER_BYTES = 256 << 10;

    /** The header of an array and the reference to it. */
    private static final int RECORD_OVERHEAD_BYTES = 28;

    /** Records in ascending order of their unsigned bytes. */
    public interface Records {
        /** Returns the next record, or null after the last one. */
        byte @Nullable [] next();
    }

    private record Run(long position, long count) {}

    private record Head(byte[] record, Records rest) {}

    private final Path directory;
    private final long heapBytes;
    private final Runnable onProgress;
    private final List<byte[]> pending = new ArrayList<>();
    private final Deque<Run> runs = new ArrayDeque<>();
    private long pendingBytes;
    private @Nullable FileChannel file;

    /** Creates a sort that uses a sixteenth of the heap, and a file in {@code directory} if that is not enough. */
    public ExternalSort(Path directory) {
        this(directory, HeapLimit.EXTERNAL_SORT.bytes());
    }

    ExternalSort(Path directory, long heapBytes) {
        this(directory, heapBytes, () -> {});
    }

    /** @param onProgress runs for each record that is written to the file, and may throw to abort the sort */
    public ExternalSort(Path directory, long heapBytes, Runnable onProgress) {
        this.onProgress = onProgress;
        this.directory = directory;
        this.heapBytes = heapBytes;
    }

    /** Adds a record, which must not be modified afterwards. */
    public void add(byte[] record) {
        pending.add(record);
        pendingBytes += (long) record.length + RECORD_OVERHEAD_BYTES;
        if (pendingBytes >= heapBytes) {
            spill();
        }
    }

    private Records sortPending() {
        pending.sort(Arrays::compareUnsigned);
        Iterator<byte[]> rest = pending.iterator();
        return () -> rest.hasNext() ? rest.next() : null;
    }

    private void spill() {
        write(sortPending());
        pending.clear();
        pendingBytes = 0;
    }

    /** Returns all records. */
    public Records sorted() {
        if (runs.isEmpty()) {
            return sortPending();
        }
        spill();
        long maxRuns = Math.max(2, heapBytes / BUFFER_BYTES);
        while (runs.size() > maxRuns) {
            write(merge(Math.min(maxRuns, runs.size() - maxRuns + 1)));
        }
        return merge(runs.size());
    }

    /** Removes the oldest runs and merges them. */
    private Records merge(long count) {
        PriorityQueue<Head> heads = new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.record(), b.record()));
        int bufferBytes = (int) Math.max(BUFFER_BYTES, Math.min(MAX_BUFFER_BYTES, heapBytes / count));
        for (long i = 0; i < count; i++) {
            advance(new RunReader(runs.remove(), bufferBytes), heads);
        }
        return () -> {
            Head first = heads.poll();
            if (first == null) {
                return null;
            }
            advance(first.rest(), heads);
            return first.record();
        };
    }

    private static void advance(Records run, PriorityQueue<Head> heads) {
        byte[] next = run.next();
        if (next != null) {
            heads.add(new Head(next, run));
        }
    }

    private void write(Records records) {
        try {
            long position = file().position();
            long count = 0;
            DataOutputStream out =
                    new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file()), BUFFER_BYTES));
            for (byte[] record = records.next(); record != null; record = records.next(), count++) {
                out.writeInt(record.length);
                out.write(record);
                onProgress.run();
            }
            out.flush();
            runs.add(new Run(position, count));
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private FileChannel file() throws IOException {
        if (file == null) {
            file = FileChannel.open(
                    directory.resolve("cairn-sort-" + UUID.randomUUID()),
                    StandardOpenOption.CREATE_NEW,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        return file;
    }

    private UncheckedIOException failure(IOException cause) {
        return new UncheckedIOException(new IOException(
                "cannot sort the keys in a temporary file in " + directory + ": " + cause
                        + "; check that the directory is writable and has free space",
                cause));
    }

    private final class RunReader implements Records {
        private final DataInputStream in;
        private long left;

        RunReader(Run run, int bufferBytes) {
            this.in = new DataInputStream(new BufferedInputStream(new FileInput(run.position()), bufferBytes));
            this.left = run.count();
        }

        @Override
        public byte @Nullable [] next() {
            if (left == 0) {
                return null;
            }
            left--;
            try {
                byte[] record = new byte[in.readInt()];
                in.readFully(record);
                return record;
            } catch (IOException e) {
                throw failure(e);
            }
        }
    }

    /** Reads the file without moving the position at which runs are appended. */
    private final class FileInput extends InputStream {
        private long position;

        FileInput(long position) {
            this.position = position;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            int count = file().read(ByteBuffer.wrap(into, offset, length), position);
            position += Math.max(0, count);
            return count;
        }
    }

    @Override
    public void close() throws IOException {
        pending.clear();
        if (file != null) {
            file.close();
        }
    }
}
