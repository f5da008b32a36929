package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.RawDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the compactions of long values do without LZ4, by the options in force and the sizes of the files. */
class ValueCompressionTest {
    private static final int KEYS = 500;
    private static final int VALUE_BYTES = 1000;
    private static final int FLUSHES = 10; // of half a memtable each
    private static final RocksOptions OPTIONS = RocksOptions.small().withRowCacheBytes(0);

    @TempDir
    Path directory;

    private final Random random = new Random(1);

    private void flush(RocksRowStore store, String prefix, int randomBytes) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < KEYS; i++) {
            byte[] key = ByteText.bytes(prefix + i);
            byte[] noise = new byte[randomBytes];
            random.nextBytes(noise);
            byte[] value = Arrays.copyOf(noise, VALUE_BYTES);
            batch.putMeta(
                    RowHash.of(0, key),
                    0,
                    key,
                    MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, value));
        }
        store.write(batch);
        store.flush();
        store.compactions().adjustOptions(Long.MAX_VALUE, 0);
    }

    private void flushIncompressible(RocksRowStore store) {
        for (int i = 0; i < FLUSHES; i++) {
            flush(store, "k", VALUE_BYTES);
        }
    }

    /** Reads the latest options file, which RocksDB writes with each change. */
    private String bottommostCompression() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            Path latest = files.filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
            return Files.readAllLines(latest).stream()
                    .dropWhile(line -> !line.contains("CFOptions \"" + Family.VALUES.columnFamily()))
                    .map(String::trim)
                    .filter(line -> line.startsWith("bottommost_compression="))
                    .findFirst()
                    .orElseThrow()
                    .split("=", -1)[1];
        }
    }

    @Test
    void isSuspendedUntilAFlushShrinks() throws IOException {
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
            flush(store, "k", VALUE_BYTES);
            assertEquals("kLZ4Compression", bottommostCompression());
            flushIncompressible(store);
            assertEquals("kNoCompression", bottommostCompression());

            flush(store, "k", VALUE_BYTES / 4);
            assertEquals("kLZ4Compression", bottommostCompression());
            store.compactions().compactUrgently();
            assertTrue(store.fileBytes() < KEYS * VALUE_BYTES / 2, store.fileBytes() + " bytes");
        }
    }

    @Test
    void olderValuesThatShrinkStayCompressed() throws IOException {
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
            flush(store, "old", VALUE_BYTES / 4);
            flushIncompressible(store);
            assertEquals("kLZ4Compression", bottommostCompression());
        }
    }

    @Test
    void theChoiceOfAnOperatorStays() throws IOException {
        RocksOptions options = RawDatabase.withFamilyOptions(OPTIONS, "bottommost_compression=kLZ4Compression");
        try (RocksRowStore store = RocksRowStore.open(directory, options)) {
            flushIncompressible(store);
            assertEquals("kLZ4Compression", bottommostCompression());
        }
    }
}
