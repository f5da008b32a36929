package io.cairn.snapshot.rdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.entry.ModuleId;
import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads index definitions. Those of Redis are built from the grammar in {@link SearchCodes}, not taken from its files. */
final class SearchReaderTest {
    private static final String STORED = "\1\0\0\0\1i\0\0\0\3\0\0\0\6SCHEMA\0\0\0\1f\0\0\0\3TAG\0\0\0\1\0\0\0\1a";

    private static void add(RdbBytes rdb, Object... fields) {
        for (Object field : fields) {
            if (field instanceof String text) {
                rdb.raw(5).string(text);
            } else if (field instanceof Double real) {
                rdb.raw(4).little(8, Double.doubleToLongBits(real));
            } else {
                rdb.raw(2, 0x81).big(8, ((Number) field).longValue());
            }
        }
    }

    private static byte[] ofRedis(int version) {
        RdbBytes rdb = RdbBytes.rdb(12)
                .raw(0xF7, 0x81)
                .big(8, new ModuleId("ft_index0", version).bits())
                .raw(2, 1);
        add(rdb, 1, "docs\0", 0x7B, 3);
        add(rdb, "t\0", 1, "title\0", 1, 2, -1, 0, 2.0);
        add(rdb, "g\0", 0, 8, 1, 0, 3, "|");
        add(rdb, "v\0", 0, 16, 0, -1, 16, 2, 1, 1024, 0, 4, 2, 0);
        add(rdb, version <= 24 ? new Object[] {0, 16, 200, 10} : new Object[] {16, 200, 10, 0.01});
        add(rdb, version >= 27 ? new Object[] {1} : new Object[0]);
        add(rdb, "HASH\0", 1, "doc:\0", 0, 0, 0, 0, 1.0, 0);
        add(rdb, version >= 24 ? new Object[] {0} : new Object[0]);
        add(rdb, 1, "the", -1000, 1, "current\0");
        return rdb.raw(0).key(0, "key").string("value").end();
    }

    private static byte[] ofCairn() {
        return RdbBytes.rdb(9)
                .raw(0xFA)
                .string("cairn-search-index")
                .string(STORED)
                .key(0, "key")
                .string("value")
                .end();
    }

    private static List<IndexDefinition> read(byte[] rdb) throws IOException {
        List<IndexDefinition> found = new ArrayList<>();
        RdbReader reader = new RdbReader(
                RdbInput.from(ByteBuffer.wrap(rdb)),
                RdbReadOptions.DEFAULT.withChecksum(false).withBufferBytes(4096));
        reader.read(
                new FilteringSink(new DumpDigest()) {
                    @Override
                    protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                        return true;
                    }

                    @Override
                    public void index(IndexDefinition index) {
                        found.add(index);
                    }
                },
                RdbEvents.NONE);
        return found;
    }

    @ParameterizedTest
    @ValueSource(ints = {23, 24, 25, 26, 27})
    void translatesTheVersionsOfRedis(int version) throws IOException {
        String arguments =
                "ON HASH PREFIX 1 doc: SCORE 1.0 LANGUAGE english STOPWORDS 1 the SCHEMA title AS t TEXT WEIGHT 2.0 NOSTEM"
                        + " SCHEMA ADD g AS g TAG CASESENSITIVE SEPARATOR | SORTABLE SCHEMA ADD v AS v VECTOR HNSW 12 TYPE FLOAT32 DIM 4"
                        + " DISTANCE_METRIC COSINE M 16 EF_CONSTRUCTION 200 EF_RUNTIME 10";
        assertEquals(
                List.of(new IndexDefinition("docs", List.of(arguments.split(" ")), List.of("current"))),
                read(ofRedis(version)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SKIPINITIALSCAN", "NOOFFSETS", "NOFIELDS"})
    void keepsAFlagThatAffectsResults(String flag) throws IOException {
        IndexDefinition index = new IndexDefinition("i", List.of(flag, "SCHEMA", "f", "TEXT"), List.of());
        IndexDefinition copy =
                SearchReader.read(SearchWriter.write(List.of(index))).get(0);
        assertEquals(
                Set.of(flag, "SCORE", "LANGUAGE"),
                IndexSchema.parse(copy.arguments()).options().keySet());
    }

    @Test
    void keepsTheNameOfAnIndexInALaterVersion() throws IOException {
        IndexDefinition index = read(ofRedis(28)).get(0);
        assertEquals("docs", index.name());
        assertThrows(IllegalArgumentException.class, () -> IndexSchema.parse(index.arguments()));
    }

    @Test
    void readsAndWritesFormat1() throws IOException {
        IndexDefinition index = new IndexDefinition("i", List.of("SCHEMA", "f", "TAG"), List.of("a"));
        assertEquals(List.of(index), read(ofCairn()));
        assertArrayEquals(Latin1.bytes(STORED), index.encode());
    }

    @Seeded(runs = 2, longRuns = 100)
    void changedBytesGiveDefinitionsOrARefusal(long seed) throws IOException {
        Random random = new Random(seed);
        int refused = 0;
        for (int round = 0; round < 500; round++) {
            byte[] rdb = round % 4 == 0 ? ofCairn() : ofRedis(23 + random.nextInt(5));
            for (int changes = 1 + random.nextInt(2); changes > 0; changes--) {
                rdb[9 + random.nextInt(rdb.length - 9)] =
                        (byte) (random.nextBoolean() ? random.nextInt(9) : random.nextInt());
            }
            try {
                for (IndexDefinition index : read(rdb)) {
                    assertEquals(index, IndexDefinition.decode(index.encode()));
                }
            } catch (RdbException e) {
                refused++;
            }
        }
        assertTrue(refused > 0 && refused < 500, refused + " refused");
    }
}
