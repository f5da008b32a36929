package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.load.Background;
import io.cairn.bench.process.Scratch;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * The baseline of a full resync: a durable copy of a server's SST and blob files over one loopback socket.
 *
 * @param bytes the size of the files
 */
record FileCopy(long bytes, double seconds) {
    private static final int BUFFER_BYTES = 1 << 20;

    /** Copies the files below a data directory, by way of hard links in an empty directory. */
    static FileCopy measure(Path data, Path work) throws IOException, InterruptedException {
        List<Path> files = link(data, work);
        try (ServerSocketChannel listener =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel in = SocketChannel.open(listener.getLocalAddress())) {
            long started = System.nanoTime();
            Background<Long> sending = new Background<>("copy", () -> send(files, listener));
            receive(in, work.resolve("copy"));
            return new FileCopy(sending.result(), secondsSince(started));
        } finally {
            Scratch.delete(work);
        }
    }

    private static List<Path> link(Path data, Path work) throws IOException {
        List<Path> links = new ArrayList<>();
        for (Path file : Scratch.sizes(data).keySet()) {
            Path name = file.getFileName();
            if (name.toString().matches("[0-9]+\\.(sst|blob)")
                    && file.endsWith(Path.of("store").resolve(name))) {
                try {
                    links.add(Files.createLink(work.resolve(name), file));
                } catch (NoSuchFileException e) {
                    throw new IOException("a compaction replaced " + file + "; run the benchmark again", e);
                }
            }
        }
        return links;
    }

    private static long send(List<Path> files, ServerSocketChannel listener) throws IOException {
        long bytes = 0;
        try (SocketChannel out = listener.accept()) {
            for (Path path : files) {
                try (FileChannel file = FileChannel.open(path)) {
                    for (long at = 0; at < file.size(); ) {
                        at += file.transferTo(at, file.size() - at, out);
                    }
                    bytes += file.size();
                }
            }
        }
        return bytes;
    }

    private static void receive(SocketChannel in, Path path) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            while (in.read(buffer.clear()) >= 0) {
                for (buffer.flip(); buffer.hasRemaining(); ) {
                    file.write(buffer);
                }
            }
            file.force(true);
        }
    }
}
