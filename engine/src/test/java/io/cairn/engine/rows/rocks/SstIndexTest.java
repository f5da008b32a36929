package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;
import org.rocksdb.TableProperties;

/** Fails if an upgrade of RocksDB or a change of the table options leads to indexes that cannot be read. */
final class SstIndexTest {
    @TempDir
    Path directory;

    /** Writes a file in which each row is a block. */
    private Path write(Family family, RocksTuning.Placement placement, int rows, int keyBytes) throws RocksDBException {
        Path file = directory.resolve(placement + ".sst");
        try (RocksTuning tuning = new RocksTuning(RocksOptions.small(), RocksTuning.Purpose.LIVE);
                Options options = tuning.fileOptions(family, placement);
                EnvOptions environment = new EnvOptions();
                SstFileWriter out = new SstFileWriter(environment, options)) {
            out.open(file.toString());
            for (int i = 0; i < rows; i++) {
                out.put(
                        ByteBuffer.allocate(keyBytes)
                                .putInt(keyBytes - Integer.BYTES, i)
                                .array(),
                        new byte[tuning.blockBytes(family) + i * 37 % 999]);
            }
            out.finish();
        }
        return file;
    }

    @ParameterizedTest
    @EnumSource(Family.class)
    void findsEveryBlock(Family family) throws RocksDBException, IOException {
        assertFindsEveryBlock(family, 500, 64);
    }

    /** The keys in the index are then as long as those of the rows. */
    @Test
    void findsEveryBlockOfKeysWithALongCommonPrefix() throws RocksDBException, IOException {
        assertFindsEveryBlock(Family.META, 60, 100_000);
    }

    private void assertFindsEveryBlock(Family family, int count, int keyBytes) throws RocksDBException, IOException {
        for (RocksTuning.Placement placement : List.of(
                RocksTuning.Placement.ABOVE_OTHER_FILES,
                new RocksTuning.Placement(false, true, false),
                RocksTuning.Placement.bottommost(false),
                RocksTuning.Placement.bottommost(true))) {
            Path file = write(family, placement, count, keyBytes);
            try (SstRows rows = new SstRows(file);
                    SstIndex index = new SstIndex(file, rows.properties())) {
                long offset = 0;
                for (int i = 0; i < count; i++) {
                    SstIndex.Block block = index.blockAt(offset + i % 10);
                    assertEquals(offset, block.offset());
                    assertEquals(
                            i,
                            ByteBuffer.wrap(Objects.requireNonNull(rows.floor(block.limit(), 0))
                                            .key())
                                    .getInt(keyBytes - Integer.BYTES));
                    offset = block.end();
                }
                assertEquals(rows.properties().getDataSize(), offset);
            }
        }
    }

    @Test
    void aCorruptByteCausesAtMostAnIoException() throws RocksDBException, IOException {
        Path file = write(Family.ROWS, RocksTuning.Placement.bottommost(false), 20, 64);
        int failures = 0;
        try (SstRows rows = new SstRows(file);
                RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            TableProperties table = rows.properties();
            for (long at = table.getDataSize(); at < out.length(); at++) {
                invert(out, at);
                try (SstIndex index = new SstIndex(file, table)) {
                    assertTrue(index.blockAt(10_000).end() > 10_000);
                } catch (IOException e) {
                    failures++;
                }
                invert(out, at);
            }
        }
        assertTrue(failures > 0);
    }

    private static void invert(RandomAccessFile file, long at) throws IOException {
        file.seek(at);
        int before = file.read();
        file.seek(at);
        file.write(~before);
    }
}
