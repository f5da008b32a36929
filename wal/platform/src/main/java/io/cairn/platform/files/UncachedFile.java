package io.cairn.platform.files;

import io.cairn.platform.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read-only {@link OpenFile} that reads from the disk instead of the page cache, which can hold an intact copy of a
 * corrupt sector.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class UncachedFile implements OpenFile {
    private static final int MAX_READ_BYTES = 256 << 10;

    private static final int MIN_ALIGNMENT = 4096;

    /** Java needs direct reads to be aligned to the block size of the file system. This is the largest of ext4 and XFS. */
    private static final int MAX_ALIGNMENT = 64 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(UncachedFile.class);

    /** With a heap buffer, Java 25 allocates an aligned native buffer for each read and never frees most of them. */
    private static final ThreadLocal<@Nullable ByteBuffer> BLOCKS = new ThreadLocal<>();

    private final String name;
    private final FileChannel channel;
    private final int alignment;

    private UncachedFile(String name, FileChannel channel, int alignment) {
        this.alignment = alignment;
        this.name = name;
        this.channel = channel;
    }

    /** Opens a file for direct I/O, or for ordinary reads if the JVM or the file system does not support that. */
    static OpenFile open(Path file) throws IOException {
        String name = file.getFileName().toString();
        try {
            long blockBytes =
                    Platform.CURRENT.hasDirectIo() ? Files.getFileStore(file).getBlockSize() : 0;
            if (blockBytes > 0 && MAX_ALIGNMENT % blockBytes == 0) {
                FileChannel direct = FileChannel.open(file, StandardOpenOption.READ, directOption());
                return new UncachedFile(name, direct, (int) Math.max(MIN_ALIGNMENT, blockBytes));
            }
        } catch (IOException | UnsupportedOperationException | ReflectiveOperationException e) {
            LOG.debug("reading through the page cache file={}", file, e); // any other cause fails the next call too
        }
        return new FsFile(file, FileChannel.open(file, StandardOpenOption.READ));
    }

    /** The option is in the module jdk.unsupported, which a runtime image need not have. */
    private static OpenOption directOption() throws ReflectiveOperationException {
        return (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                .getField("DIRECT")
                .get(null);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public int read(ByteBuffer dst, long position) throws IOException {
        int skipped = (int) (position % alignment);
        long covering = (skipped + (long) dst.remaining() + alignment - 1) / alignment * alignment;
        ByteBuffer blocks = blocks().clear().limit((int) Math.min(covering, MAX_READ_BYTES));
        int available = channel.read(blocks, position - skipped) - skipped;
        if (available <= 0) {
            return -1;
        }
        int length = Math.min(available, dst.remaining());
        dst.put(blocks.slice(skipped, length));
        return length;
    }

    private ByteBuffer blocks() {
        ByteBuffer blocks = BLOCKS.get();
        if (blocks == null || blocks.alignmentOffset(0, alignment) != 0) {
            blocks = ByteBuffer.allocateDirect(MAX_READ_BYTES + alignment).alignedSlice(alignment);
            BLOCKS.set(blocks);
        }
        return blocks;
    }

    @Override
    public void write(ByteBuffer src, long position) {
        throw new NonWritableChannelException();
    }

    @Override
    public void write(ByteBuffer first, ByteBuffer second, long position) {
        throw new NonWritableChannelException();
    }

    @Override
    public void truncate(long size) {
        throw new NonWritableChannelException();
    }

    @Override
    public void sync() {
        throw new NonWritableChannelException();
    }

    @Override
    public FileChannel channel() {
        return channel;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
