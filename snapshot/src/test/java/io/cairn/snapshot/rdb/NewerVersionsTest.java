package io.cairn.snapshot.rdb;

import static io.cairn.snapshot.rdb.RdbBytes.bytes;
import static io.cairn.snapshot.rdb.RdbBytes.rdb;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Latin1;
import io.cairn.testing.dataset.Dump;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads generated streams in the formats of Redis 8.10 and 8.12, Valkey 9.2 and Redis Enterprise. */
class NewerVersionsTest {
    private static final RdbReadOptions SKIPPING = RdbReadOptions.DEFAULT.withSkipUnsupported(true);

    private static Dump read(byte[] rdb) throws IOException {
        return RoundTripTest.read(rdb, SKIPPING);
    }

    private static void assertRefused(Class<? extends RdbException> kind, String message, RdbBytes rdb) {
        String actual = assertThrows(kind, () -> read(rdb.end())).toString();
        assertTrue(actual.contains(message), actual);
    }

    private static byte[] listpack(String... hex) {
        return RdbBytes.listpack(
                Arrays.stream(hex).map(HexFormat.of()::parseHex).toArray(byte[][]::new));
    }

    /** A stream that defines template 5 with the fields 7 and id. */
    private static RdbBytes withTemplate(int version) {
        return rdb(version).raw(242, 5, 2, 0xC0, 7).string("id");
    }

    /** The keys a to f, which hold 7=x and id=9 in each form of a hash with a template. */
    static byte[] templates(int version) {
        byte[] names = listpack("07", "826964");
        RdbBytes rdb = withTemplate(version).raw(242, 0, 1).string("unused").raw(0xFE, 0);
        rdb.raw(0xFC).little(8, 99).key(29, "a").raw(0).string(names).string(listpack("00", "8178", "09"));
        rdb.key(29, "b").raw(1, 2).string("7").string("id").lzf(listpack("63", "8178", "09"));
        rdb.key(30, "c").string(listpack("05", "8178", "09"));
        rdb.key(31, "d").raw(0).lzf(names).string("x").raw(0xC0, 9);
        rdb.key(31, "e").raw(1, 2).string("7").string("id").string("x").string("9");
        return rdb.key(32, "f").raw(5).string("x").string("9").end();
    }

    @ParameterizedTest
    @ValueSource(strings = {"REDIS0015", "REDIS0017", "REDIS0079", "VALKEY081", "VALKEY999"})
    void readsKnownTypesAndVerifiesTheChecksum(String header) throws IOException {
        byte[] keys = bytes().key(0, "k")
                .string("v")
                .key(20, "s")
                .string(listpack("8161"))
                .done();
        byte[] rdb = bytes().ascii(header).key(7, "module").raw(1, 0).raw(keys).end();
        assertEquals(read(rdb(11).raw(keys).end()), read(rdb));
        rdb[rdb.length - 1] ^= 1;
        assertThrows(CorruptRdbException.class, () -> read(rdb));
    }

    @Test
    void newerValkeyKeepsItsMeaningOfSharedNumbers() throws IOException {
        RdbBytes body = bytes(243).string("move").raw(1, 2, 3).key(22, "h").raw(1);
        byte[] content = body.string("f").string("v").little(8, 99).done();
        assertEquals(
                read(bytes().ascii("VALKEY080").raw(content).end()),
                read(bytes().ascii("VALKEY081").raw(content).end()));
    }

    @ParameterizedTest
    @CsvSource({
        "REDIS0017, 33, Roaring bitmap",
        "REDIS0017, 34, set with expiring members",
        "REDIS0017, 35, set with expiring members",
        "REDIS0017, 36, GCRA rate limiter",
        "REDIS0018, 37, unknown",
        "VALKEY081, 23, path hash",
        "VALKEY081, 28, unknown",
        "VALKEY081, 30, unknown"
    })
    void namesAnUnsupportedTypeAndNeverSkipsIt(String header, int type, String name) {
        assertRefused(
                UnsupportedRdbTypeException.class,
                "type " + type + " (" + name + ") is not supported: db=0 key=k",
                bytes().ascii(header).key(type, "k").raw(0, 0));
    }

    @ParameterizedTest
    @CsvSource({
        "REDIS0017, 241, key that BLESS",
        "REDIS0018, 240, unknown",
        "REDIS0015, 108, unknown",
        "VALKEY081, 242, embedded command",
        "VALKEY081, 107, unknown"
    })
    void namesAnUnsupportedOpcode(String header, int opcode, String name) {
        assertRefused(
                UnsupportedRdbContentException.class,
                "opcode " + opcode + " (" + name,
                bytes().ascii(header).raw(opcode));
    }

    @Test
    void ignoresTheOpcodesOfRedisEnterpriseAndKeepsTheExpiry() throws IOException {
        RdbBytes rdb =
                rdb(12).raw(121).length(16383).raw(0xFC).little(8, 99).raw(107).length(1 << 24);
        assertEquals(
                read(rdb(12).raw(0xFC).little(8, 99).key(0, "k").string("v").end()),
                read(rdb.key(0, "k").string("v").end()));
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 17})
    void readsHashesWithTemplates(int version) throws IOException {
        RdbBytes plain = rdb(9).raw(0xFC).little(8, 99);
        for (String key : List.of("a", "b", "c", "d", "e", "f")) {
            plain.key(4, key).raw(2).string("7").string("x").string("id").string("9");
        }
        assertEquals(read(plain.end()), read(templates(version)));
    }

    @Test
    void aResumedLoadKnowsTheTemplates() throws IOException {
        List<Long> ends = new ArrayList<>();
        Dump expected = new Dump();
        new RdbReader(RdbInput.from(ByteBuffer.wrap(templates(15))), SKIPPING).read(expected, new RdbEvents() {
            @Override
            public void key(int db, long position) {
                ends.add(position);
            }
        });
        RdbReader reader = new RdbReader(RdbInput.from(ByteBuffer.wrap(templates(15))), SKIPPING);
        reader.resumeAfter(ends.get(1), 0);
        Dump rest = new Dump();
        reader.read(rest, RdbEvents.NONE);
        expected.entries().keySet().removeAll(List.of("0/a", "0/b"));
        assertEquals(expected, rest);
    }

    @Test
    void refusesInconsistentTemplates() {
        Class<CorruptRdbException> corrupt = CorruptRdbException.class;
        assertRefused(corrupt, "opcode=242", withTemplate(14));
        assertRefused(corrupt, "defined twice", withTemplate(15).raw(242, 5, 1).string("f"));
        assertRefused(corrupt, "without fields", rdb(15).raw(242, 5, 0));
        assertRefused(corrupt, "without fields", rdb(15).key(31, "k").raw(0).string(listpack()));
        assertRefused(corrupt, "6 is not defined", withTemplate(15).key(32, "k").raw(6));
        assertRefused(corrupt, "unknown format 2", rdb(15).key(29, "k").raw(2));
        assertRefused(corrupt, "1 values for 2", withTemplate(15).key(30, "k").string(listpack("05", "01")));
        assertRefused(
                corrupt, "3 values for 2", withTemplate(15).key(30, "k").string(listpack("05", "01", "02", "03")));
        assertRefused(
                corrupt,
                "duplicate",
                rdb(15).key(31, "k").raw(0).string(listpack("01", "01")).raw(0, 0));
    }

    @Test
    void limitsTheHeapOfTemplates() throws IOException {
        byte[] two = bytes(0, 1)
                .string("x".repeat(600))
                .raw(1, 1)
                .string("y".repeat(600))
                .done();
        HashTemplates templates = new HashTemplates(new RdbSource(RdbInput.from(ByteBuffer.wrap(two)), SKIPPING), 1000);
        templates.define();
        assertThrows(UnsupportedRdbContentException.class, templates::define);
    }

    @ParameterizedTest
    @CsvSource({
        "16377, LONG, 7ffe, true",
        "16378, LONG, 00ffff, false",
        "16378, SHORT, 7fff, false",
        "16379, SHORT, 018080, true",
        "2097146, LONG, 00ffffff, false",
        "2097146, SHORT, 7fffff, false"
    })
    void readsAndWritesBothBackLengths(int length, BackLength form, String back, boolean isPortable)
            throws BadEncodingException {
        byte[] value = Latin1.bytes("x".repeat(length));
        ListpackBuilder builder = new ListpackBuilder(form);
        builder.add(value);
        builder.add(0);
        byte[] built = builder.build();
        assertArrayEquals(withBackLength(value, back), built);
        Listpack listpack = new Listpack(built);
        assertArrayEquals(value, listpack.next());
        assertEquals(0, listpack.nextNumber());
        assertEquals(isPortable, listpack.isPortable());
    }

    @ParameterizedTest
    @CsvSource({
        "redis, 8.6.2, false",
        "redis, 8.8.0, true",
        "redis, 8.10.2, true",
        "redis, 8.12.0, false",
        "valkey, 8.1.1, false",
        "valkey, 9.0.3, false",
        "valkey, 9.1.0, true",
        "valkey, 10.0.0, true"
    })
    void knowsTheBackLengthOfEachRelease(String server, String version, boolean isShort) {
        assertEquals(isShort, RdbDialect.hasShortBackLength(server, version));
    }

    @Test
    void theFormsAlsoDifferAtFourBytes() {
        assertEquals(4, BackLength.LONG.bytes(268_435_454));
        assertEquals(5, BackLength.LONG.bytes(268_435_455));
        assertEquals(4, BackLength.SHORT.bytes(268_435_455));
        assertEquals(5, BackLength.SHORT.bytes(268_435_456));
    }

    @ParameterizedTest
    @CsvSource({"16377, 00fffe", "16378, 007fff", "16378, 7ffe", "16378, 0080ffff", "122, 00ff"})
    void refusesOtherBackLengths(int length, String back) {
        assertThrows(BadEncodingException.class, () -> new Listpack(withBackLength(new byte[length], back)));
    }

    /** A listpack of the value and the number 0. */
    private static byte[] withBackLength(byte[] value, String back) {
        byte[] body = bytes(0xF0)
                .little(4, value.length)
                .raw(value)
                .raw(HexFormat.of().parseHex(back + "0001ff"))
                .done();
        return bytes().little(4, 6 + body.length).little(2, 2).raw(body).done();
    }
}
