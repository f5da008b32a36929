package io.cairn.server.persistence;

import io.cairn.engine.entry.EntrySink;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.snapshot.rdb.ValkeyLz4Stream;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Reads a dump file that may be compressed with gzip, or by Valkey with LZ4. Positions refer to the uncompressed bytes.
 *
 * <p><i>Confined to the reading thread; any thread may call {@link #share}.</i>
 */
public final class DumpReader {
    static final String CONCATENATED = "a second dump file follows the first in it; give each as a file of its own";

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int PROBE_BYTES = 512;

    /**
     * What a file consists of.
     *
     * <p><i>Immutable.</i>
     *
     * @param bytes the length of the RDB data
     * @param ignoredBytes the number of bytes after it, or 0 if they are all zero, as the padding of an export is
     */
    public record Extent(long bytes, long ignoredBytes) {}

    private final Path file;
    private final long fileBytes;
    private volatile long readBytes;
    private boolean isGzip;

    /** Creates a reader for a file that must exist. */
    public DumpReader(Path file) throws IOException {
        this.file = file;
        this.fileBytes = Files.size(file);
    }

    /** The fraction of the file that the latest {@link #read} has consumed. */
    public double share() {
        return Math.min(1, readBytes / (double) Math.max(1, fileBytes));
    }

    boolean isCompressed() throws IOException {
        return head().startsWith(ValkeyLz4Stream.MAGIC) || isGzip;
    }

    /** Opens the file only once, because it may be a pipe. */
    private InputStream open() throws IOException {
        readBytes = 0;
        InputStream in = new BufferedInputStream(new Counted(Files.newInputStream(file)));
        try {
            in.mark(2);
            isGzip = (in.read() | in.read() << Byte.SIZE) == GZIPInputStream.GZIP_MAGIC;
            in.reset();
            return isGzip ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES)) : in;
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    private static InputStream withoutLz4(InputStream in) throws IOException {
        return ValkeyLz4Stream.isNext(in) ? new ValkeyLz4Stream(in) : in;
    }

    private final class Counted extends FilterInputStream {
        Counted(InputStream in) {
            super(in);
        }

        @Override
        @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
        public int read(byte[] into, int offset, int length) throws IOException {
            int count = in.read(into, offset, length);
            readBytes += Math.max(0, count);
            return count;
        }

        /** GZIPInputStream looks for a further member only if this is positive, and a pipe cannot tell. */
        @Override
        public int available() {
            return 1;
        }
    }

    /** The first bytes, after decompression with gzip if that succeeds. */
    private String head() throws IOException {
        try (InputStream in = open()) {
            return new String(in.readNBytes(PROBE_BYTES), StandardCharsets.ISO_8859_1);
        } catch (ZipException | EOFException e) {
            try (InputStream in = Files.newInputStream(file)) {
                return new String(in.readNBytes(PROBE_BYTES), StandardCharsets.ISO_8859_1);
            }
        }
    }

    /** Whether the file begins like a dump file. */
    public boolean isDump() throws IOException {
        return FileKind.isSnapshot(head());
    }

    /** The name of the format in which the file is packed, after one layer of gzip, or an empty string. */
    String packing() throws IOException {
        return FileKind.packing(head());
    }

    /** The predicate of a message about a file that has a {@link #packing}. */
    String packingProblem() throws IOException {
        return packing().equals(FileKind.GZIP)
                ? "is compressed with gzip, but truncated, corrupt or compressed twice"
                : FileKind.unpackingAdvice(packing());
    }

    /** Throws unless the file is a dump file of a supported version. */
    public void checkHeader() throws IOException {
        if (!packing().isEmpty()) {
            throw new IOException("it " + packingProblem());
        }
        if (!isDump()) {
            throw new IOException(fileBytes == 0 ? "it is empty" : "it is not a dump file");
        }
        try (InputStream in = open()) {
            new RdbReader(RdbInput.from(withoutLz4(in)), RdbReadOptions.DEFAULT.withBufferBytes(PROBE_BYTES))
                    .readHeader();
        }
    }

    /**
     * Reads the file to its end, so that the checksum of gzip or LZ4 is verified too.
     *
     * @param position where to resume, or 0; see {@link RdbReader#resumeAfter}
     * @throws IOException if the file is invalid; the message does not name it
     */
    public Extent read(EntrySink sink, RdbEvents events, RdbReadOptions options, long position, int db)
            throws IOException {
        try (InputStream stored = open();
                InputStream in = withoutLz4(stored)) {
            RdbReader reader = new RdbReader(
                    RdbInput.from(in), in instanceof ValkeyLz4Stream ? options.withChecksum(false) : options);
            reader.resumeAfter(position, db);
            long bytes = reader.read(sink, events);
            byte[] rest = new byte[reader.rest().remaining()];
            reader.rest().get(rest);
            return new Extent(bytes, ignoredBytes(new SequenceInputStream(new ByteArrayInputStream(rest), in)));
        } catch (ZipException | EOFException e) {
            if (!isGzip) {
                throw e;
            }
            throw new IOException(
                    "its gzip stream " + (e instanceof EOFException ? "ends too early" : "is corrupt"), e);
        }
    }

    private static long ignoredBytes(InputStream rest) throws IOException {
        long bytes = 0;
        boolean isPadding = true;
        for (byte[] part = rest.readNBytes(BUFFER_BYTES); part.length > 0; part = rest.readNBytes(BUFFER_BYTES)) {
            for (int i = 0; i < part.length && isPadding; i++) {
                isPadding = part[i] == 0;
                if (!isPadding
                        && FileKind.isSnapshot(new String(part, i, part.length - i, StandardCharsets.ISO_8859_1))) {
                    throw new IOException(CONCATENATED);
                }
            }
            bytes += part.length;
        }
        return isPadding ? 0 : bytes;
    }
}
