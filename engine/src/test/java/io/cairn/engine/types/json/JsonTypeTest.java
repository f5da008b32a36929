package io.cairn.engine.types.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ModuleValue.Field;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.types.DataTypes;
import io.cairn.testing.Seeded;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loads the RDB encodings of documents, and checks their rows. */
class JsonTypeTest {
    private static final Object[] TREE = {
        32L, 2L, 128L, "a", 64L, 4L, 1L, 16L, "1", 4L, 1.5, 8L, -7L, 128L, "b\n", 32L, 1L, 128L, "c", 2L, "\""
    };
    private static final String CBOR = "bf616183f6f5f93e0061629f7f6161ff3863d85548cdcccc3d0000803fffff";

    private final Map<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    private byte[] load(int version, Object... values) throws IOException {
        List<Field> fields = new ArrayList<>();
        for (Object value : values) {
            if (value instanceof Long integer) {
                fields.add(new ModuleValue.Int(integer));
            } else if (value instanceof Double real) {
                fields.add(new ModuleValue.Real(real));
            } else {
                byte[] bytes = value instanceof String text ? text.getBytes(StandardCharsets.UTF_8) : (byte[]) value;
                fields.add(new ModuleValue.Text(bytes.length, new ByteArrayInputStream(bytes)));
            }
        }
        rows.clear();
        return JsonType.INSTANCE.load(
                ModuleValue.of(version, fields),
                MetaRow.NO_EXPIRY,
                () -> 1,
                (key, row) -> assertEquals(null, rows.put(key, row), "a row is written twice"));
    }

    private String text(byte[] row) throws IOException {
        assertEquals(0, check(row));
        return new String(
                Document.open(DocumentRows.readOnly(rows::get), row).stream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private long check(byte[] row) {
        try (MemoryRowStore store = new MemoryRowStore()) {
            RowBatch batch = store.newBatch();
            rows.forEach((key, value) -> batch.put(Family.ROWS, key, value));
            store.write(batch);
            return DataTypes.check(row, store);
        }
    }

    private static String wideObject(int members) {
        return IntStream.range(0, members)
                .mapToObj(i -> "\"name" + i + "\":{\"a\":[" + i + "],\"é\":\"😀\"}")
                .collect(Collectors.joining(",", "{", "}"));
    }

    @Test
    void readsEveryVersion() throws IOException {
        assertEquals("{\"a\":[null,true,1.5,-7],\"b\\n\":{\"c\":\"\\\"\"}}", text(load(0, TREE)));
        assertEquals("[1]", text(load(2, "[ 1 ]", 0L)));
        assertEquals("[1]", text(load(2, "[1]", 1L, "index", "field")));
        assertEquals("[1.1]", text(load(3, "[1.10]")));
        assertEquals(
                "{\"a\":[null,true,1.5],\"b\":[\"a\",-100,[0.1,1.0]]}",
                text(load(4, HexFormat.of().parseHex(CBOR))));
        assertThrows(ModuleValue.InvalidException.class, () -> load(1, "1"));
        assertThrows(ModuleValue.InvalidException.class, () -> load(3, "1", 0L));
        assertThrows(ModuleValue.InvalidException.class, () -> load(3, "[".repeat(10_001) + "]".repeat(10_001)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1bffffffffffffffff       | 18446744073709551615
            3b7fffffffffffffff       | -9223372036854775808
            fa3dcccccd               | 0.10000000149011612
            f90001                   | 5.960464477539063e-8
            d8404201ff               | [1,255]
            d84d44feff0001           | [-2,256]
            d84748ffffffffffffffff   | [18446744073709551615]
            d85444662eff7b           | [0.1,65500.0]
            da0001000042cd3d         | [0.1]
            d85648000000000000f83f   | [1.5]
            a2616101616102           | {"a":2}
            """)
    void readsCbor(String hex, String expected) throws IOException {
        assertEquals(expected, text(load(4, HexFormat.of().parseHex(hex))));
    }

    /** From one megabyte on, the text is passed to the rows while it is still being read. */
    @Test
    void streamsALargeDocument() throws IOException {
        String text = "[" + wideObject(40_000) + ",\"" + "é\\n😀".repeat(200_000) + "\"]";
        assertTrue(text.equals(text(load(3, text))));
        assertTrue(rows.values().stream().allMatch(row -> row.length <= Nodes.PAGE_BYTES + 8));
        String duplicate = wideObject(40_000).replace("\"name39999\"", "\"name0\"");
        assertThrows(ModuleValue.InvalidException.class, () -> load(3, duplicate));
    }

    @Test
    void checkFindsEveryMissingOrTruncatedRow() throws IOException {
        byte[] row = load(3, "[" + wideObject(700) + ",\"" + "s".repeat(9000) + "\"]");
        for (byte[] key : List.copyOf(rows.keySet())) {
            byte[] value = rows.remove(key);
            assertThrows(CorruptStoreException.class, () -> check(row));
            rows.put(key, Arrays.copyOf(value, value.length - 1));
            assertThrows(RuntimeException.class, () -> check(row));
            rows.put(key, value);
        }
        rows.put(HexFormat.of().parseHex("0000000000000001000000000000ffff"), new byte[] {'[', '1', ']'});
        assertEquals(1, check(row));
    }

    @Seeded(runs = 2, longRuns = 100)
    void refusesOrLoadsAnyMutation(long seed) throws IOException {
        Random random = new Random(seed);
        Object[] strangers = {0L, 1L, 2L, 4L, 16L, 32L, 64L, 128L, -1L, Long.MAX_VALUE, Double.NaN, "", new byte[] {-1}
        };
        int loaded = 0;
        for (int round = 0; round < 3000; round++) {
            Object[] tree = Arrays.copyOf(TREE, TREE.length - (random.nextInt(8) == 0 ? random.nextInt(5) : 0));
            byte[] cbor = HexFormat.of().parseHex(CBOR);
            byte[] text = "{\"a\":[1e3,\"\\u00e9é\",-0],\"b\":null}".getBytes(StandardCharsets.UTF_8);
            for (int i = random.nextInt(3); i >= 0; i--) {
                tree[random.nextInt(tree.length)] = strangers[random.nextInt(strangers.length)];
                cbor[random.nextInt(cbor.length)] = (byte) random.nextInt();
                text[random.nextInt(text.length)] = (byte) random.nextInt();
            }
            loaded += tryToLoad(0, tree) + tryToLoad(4, cbor) + tryToLoad(3, text);
        }
        assertTrue(loaded > 100, "loaded: " + loaded);
    }

    private int tryToLoad(int version, Object... values) throws IOException {
        try {
            JsonType.INSTANCE.checkPacked(load(version, values));
            return 1;
        } catch (ModuleValue.InvalidException refused) {
            return 0;
        }
    }
}
