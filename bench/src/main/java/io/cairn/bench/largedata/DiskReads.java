package io.cairn.bench.largedata;

import io.cairn.bench.process.Scratch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Measures the raw disk: random 4 KiB reads from the largest files of a directory, bypassing the page cache.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class DiskReads {
    private static final int BLOCK = 4096;
    private static final int FILES = 200;

    private DiskReads() {}

    /** Returns the reads per second with the given number of reads in flight. */
    static double perSecond(Path directory, int atOnce, int seconds) throws IOException, InterruptedException {
        List<Path> files = Scratch.sizes(directory).entrySet().stream()
                .filter(file -> file.getValue() >= 1 << 20)
                .sorted(Map.Entry.<Path, Long>comparingByValue().reversed())
                .limit(FILES)
                .map(Map.Entry::getKey)
                .toList();
        List<FileChannel> channels = new ArrayList<>();
        try {
            for (Path file : files) {
                open(file).ifPresent(channels::add);
            }
            return channels.isEmpty() ? Double.NaN : read(channels, atOnce, seconds);
        } finally {
            for (FileChannel channel : channels) {
                channel.close();
            }
        }
    }

    /** Returns the direct I/O option, which the JDK provides only outside its documented API. */
    private static OpenOption direct() {
        try {
            return (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JDK does not support direct I/O", e);
        }
    }

    /** Opens a file, or returns empty if the server has deleted it meanwhile. */
    private static Optional<FileChannel> open(Path file) throws IOException {
        try {
            return Optional.of(FileChannel.open(file, StandardOpenOption.READ, direct()));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    private static double read(List<FileChannel> channels, int atOnce, int seconds)
            throws IOException, InterruptedException {
        return Repeated.perSecond(atOnce, seconds, thread -> {
            SplittableRandom random = new SplittableRandom(thread);
            ByteBuffer block = ByteBuffer.allocateDirect(2 * BLOCK).alignedSlice(BLOCK);
            return () -> {
                FileChannel channel = channels.get(random.nextInt(channels.size()));
                channel.read(block.clear().limit(BLOCK), random.nextLong(channel.size() / BLOCK) * BLOCK);
            };
        });
    }
}
