package io.cairn.server.search.lucene;

import io.cairn.engine.budget.OpenFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.lucene.store.FilterIndexInput;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.store.IndexOutput;
import org.apache.lucene.store.MMapDirectory;
import org.apache.lucene.store.NIOFSDirectory;
import org.apache.lucene.store.NoLockFactory;
import org.apache.lucene.store.OutputStreamIndexOutput;
import org.apache.lucene.store.RandomAccessInput;
import org.jspecify.annotations.Nullable;

/**
 * A directory that keeps a file open only while the indexes have descriptors left in their share. Beyond that it maps a
 * file that is read, which needs no descriptor, and reopens a file that is written for each buffer. Any number of
 * indexes and segments thus works, only more slowly.
 *
 * <p><i>Thread-safe.</i>
 */
final class BoundedDirectory extends NIOFSDirectory {
    /** The share of all indexes in this process. */
    static final Semaphore DESCRIPTORS = new Semaphore(OpenFiles.ofProcess().forIndexes());

    private static final int BUFFER_BYTES = 8 << 10;

    private final Semaphore descriptors;
    private final MMapDirectory mapped;

    BoundedDirectory(Path path, Semaphore descriptors) throws IOException {
        super(path, NoLockFactory.INSTANCE);

        this.descriptors = descriptors;
        this.mapped = new MMapDirectory(path, NoLockFactory.INSTANCE);
    }

    @Override
    public IndexInput openInput(String name, IOContext context) throws IOException {
        if (!descriptors.tryAcquire()) {
            return mapped.openInput(name, context);
        }
        try {
            return new CountedInput(super.openInput(name, context));
        } catch (IOException | RuntimeException e) {
            descriptors.release();
            throw e;
        }
    }

    @Override
    public IndexOutput createOutput(String name, IOContext context) throws IOException {
        return appendingTo(super.createOutput(name, context));
    }

    @Override
    public IndexOutput createTempOutput(String prefix, String suffix, IOContext context) throws IOException {
        return appendingTo(super.createTempOutput(prefix, suffix, context));
    }

    private IndexOutput appendingTo(IndexOutput created) throws IOException {
        created.close();
        String name = created.getName();
        return new OutputStreamIndexOutput(
                created.toString(), name, new Appender(directory.resolve(name)), BUFFER_BYTES);
    }

    @Override
    public synchronized void close() throws IOException {
        try (mapped) {
            super.close();
        }
    }

    /** Clones and slices share the descriptor of the original, so they are not wrapped. */
    private final class CountedInput extends FilterIndexInput {
        private final AtomicBoolean isOpen = new AtomicBoolean(true);

        CountedInput(IndexInput in) {
            super(in.toString(), in);
        }

        @Override
        public IndexInput clone() {
            return in.clone();
        }

        @Override
        public RandomAccessInput randomAccessSlice(long offset, long length) throws IOException {
            return in.randomAccessSlice(offset, length);
        }

        @Override
        public void close() throws IOException {
            try {
                in.close();
            } finally {
                if (isOpen.getAndSet(false)) {
                    descriptors.release();
                }
            }
        }
    }

    private final class Appender extends OutputStream {
        private final Path file;
        private @Nullable OutputStream kept;

        Appender(Path file) {
            this.file = file;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            OutputStream out = kept == null ? Files.newOutputStream(file, StandardOpenOption.APPEND) : kept;
            if (kept == null && descriptors.tryAcquire()) {
                kept = out;
            }
            try {
                // The JDK copies each write into a direct buffer of the same size, which the thread then keeps.
                for (int done = 0; done < length; done += BUFFER_BYTES) {
                    out.write(bytes, from + done, Math.min(BUFFER_BYTES, length - done));
                }
            } finally {
                if (kept == null) {
                    out.close();
                }
            }
        }

        @Override
        public void close() throws IOException {
            OutputStream out = kept;
            kept = null;
            if (out != null) {
                try {
                    out.close();
                } finally {
                    descriptors.release();
                }
            }
        }
    }
}
