package io.cairn.snapshot.digest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.dataset.Dump;
import io.cairn.testing.dataset.RandomDump;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DigestTest {
    @Test
    void doesNotDependOnTheOrderOfKeys() throws IOException {
        Dump dump = RandomDump.of(1, 300);
        List<Map.Entry<String, Dump.Entry>> entries =
                new ArrayList<>(dump.entries().entrySet());
        DumpDigest.Sum expected = digest(dump);
        Collections.shuffle(entries, new Random(2));
        DumpDigest.Sum parts = DumpDigest.Sum.EMPTY;
        for (Map.Entry<String, Dump.Entry> entry : entries) {
            Dump one = new Dump();
            one.entries().put(entry.getKey(), entry.getValue());
            DumpDigest.Sum part = digest(one);
            parts = new DumpDigest.Sum(
                    parts.keys() + part.keys(),
                    parts.elements() + part.elements(),
                    parts.high() + part.high(),
                    parts.low() + part.low());
        }
        assertEquals(expected, parts);
        assertEquals(dump.entries().size(), expected.keys());
    }

    @Test
    void dependsOnTheOrderOfListsOnly() throws IOException {
        assertNotEquals(of(ValueType.LIST, "a", "b"), of(ValueType.LIST, "b", "a"));
        assertEquals(of(ValueType.SET, "a", "b"), of(ValueType.SET, "b", "a"));
        assertEquals(of(ValueType.HASH, "a", "b"), of(ValueType.HASH, "b", "a"));
        assertEquals(of(ValueType.ZSET, "a", "b"), of(ValueType.ZSET, "b", "a"));
    }

    @Test
    void seesEveryDifference() throws IOException {
        Set<String> seen = new HashSet<>();
        for (ValueType type : List.of(ValueType.LIST, ValueType.SET, ValueType.HASH, ValueType.ZSET)) {
            for (String[] elements : new String[][] {
                {"a"},
                {"b"},
                {"ab"},
                {"a", "b"},
                {"", "ab"},
                {"a", "b", "c"},
                {"a\0"},
                {"\0"},
                {"\0\0"},
                {""},
                {"0123456789abcdef"},
                {"0123456789abcdef\0"},
                {"01234567"},
                {"01234567\0"}
            }) {
                assertTrue(seen.add(of(type, elements).hex()), type + Arrays.toString(elements));
            }
        }
        for (int db = 0; db < 2; db++) {
            for (long expiry : new long[] {-1, 1, 2}) {
                for (String key : List.of("k", "l")) {
                    for (String value : List.of("", "v", "w")) {
                        DumpDigest digest = new DumpDigest();
                        digest.string(db, Latin1.bytes(key), expiry, Latin1.bytes(value));
                        assertTrue(seen.add(digest.sum().hex()));
                    }
                }
            }
        }
    }

    @Test
    void staysTheSameOverReleases() throws IOException {
        // Two nodes of different releases compare their digests: a new value here needs a new KeyDigests.VERSION.
        assertEquals(
                "keys=1 elements=2 digest=fd19a9f615f13e6dc83420a1f2e91a37",
                of(ValueType.HASH, "a", "b").toString());
    }

    @Test
    void differsInAboutHalfOfTheBitsForEveryBitFlipped() {
        Fingerprint fingerprint = new Fingerprint();
        for (int length : new int[] {1, 7, 8, 9, 16, 33}) {
            byte[] bytes = new byte[length];
            fingerprint.reset(0).add(bytes).finish();
            long high = fingerprint.high();
            long low = fingerprint.low();
            for (int bit = 0; bit < 8 * length; bit++) {
                bytes[bit / 8] ^= (byte) (1 << bit % 8);
                fingerprint.reset(0).add(bytes).finish();
                int changed = Long.bitCount(high ^ fingerprint.high()) + Long.bitCount(low ^ fingerprint.low());
                assertTrue(changed > 24 && changed < 104, "length " + length + " bit " + bit + " changed " + changed);
                bytes[bit / 8] ^= (byte) (1 << bit % 8);
            }
        }
    }

    @Test
    void namesTheKeysThatDiffer() throws IOException {
        DumpDiff diff = new DumpDiff();
        RandomDump.of(5, 100).drain(diff.left());
        RandomDump.of(5, 100).drain(diff.right());
        assertEquals(List.of(), diff.differences(10));
        diff.left().string(7, Latin1.bytes("only left"), -1, Latin1.bytes("x"));
        diff.right().string(7, Latin1.bytes("only\0right"), -1, Latin1.bytes("x"));
        put(diff.left(), "type", ValueType.LIST, -1, "a");
        put(diff.right(), "type", ValueType.SET, -1, "a");
        put(diff.left(), "expiry", ValueType.SET, -1, "a");
        put(diff.right(), "expiry", ValueType.SET, 5, "a");
        put(diff.left(), "count", ValueType.SET, -1, "a");
        put(diff.right(), "count", ValueType.SET, -1, "a", "b");
        put(diff.left(), "value", ValueType.SET, -1, "a");
        put(diff.right(), "value", ValueType.SET, -1, "b");
        assertEquals(
                Set.of(
                        "db=7 key=only\\x20left only on the left",
                        "db=7 key=only\\x00right only on the right",
                        "db=7 key=type type left=list right=set",
                        "db=7 key=expiry expiry left=-1 right=5",
                        "db=7 key=count set elements left=1 right=2",
                        "db=7 key=value set value differs elements=1"),
                Set.copyOf(diff.differences(10)));
        assertEquals(2, diff.differences(2).size());
    }

    @Test
    void streamsLongStringsToTheSameDigest() throws IOException {
        for (int length : new int[] {0, 100, 65_536, 65_537, 131_072, 200_013}) {
            byte[] value = new byte[length];
            new Random(length).nextBytes(value);
            DumpDigest streamed = new DumpDigest();
            streamed.longString(0, Latin1.bytes("k"), -1, length, new ByteArrayInputStream(value));
            assertEquals(ofString(value), streamed.sum());
            assertThrows(
                    EOFException.class,
                    () -> streamed.longString(0, Latin1.bytes("k"), -1, length + 1, new ByteArrayInputStream(value)));
        }
    }

    @Test
    void ignoresTheEncodingOfAHyperLogLog() throws IOException {
        byte[] dense = Arrays.copyOf(Latin1.bytes("HYLL"), 16 + 12_288);
        dense[16] = (byte) 0xC0; // register 1 is 7
        dense[17] = 1;
        byte[] sparse = Arrays.copyOf(Latin1.bytes("HYLL\1"), 20);
        System.arraycopy(new byte[] {0, (byte) 0x98, 0x7F, (byte) 0xFD}, 0, sparse, 16, 4);
        assertEquals(ofString(dense), ofString(sparse));
        for (int at = 0; at < sparse.length; at++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] changed = sparse.clone();
                changed[at] ^= (byte) (1 << bit);
                assertNotEquals(ofString(dense), ofString(changed));
            }
            assertNotEquals(ofString(dense), ofString(Arrays.copyOf(sparse, at)));
        }
    }

    @Seeded(runs = 1, longRuns = 100)
    void acceptsAnyStringThatLooksLikeAHyperLogLog(long seed) throws IOException {
        Random random = new Random(seed);
        for (int i = 0; i < 2000; i++) {
            // A run of zeros that ends near the last register, followed by arbitrary runs.
            byte[] value = new byte[18 + random.nextInt(4)];
            random.nextBytes(value);
            System.arraycopy(Latin1.bytes("HYLL\1"), 0, value, 0, 5);
            value[16] = 0x7F;
            value[17] |= (byte) 0xF0;
            assertEquals(1, ofString(value).keys());
        }
    }

    @Test
    void seesAWrongElementCount() throws IOException {
        DumpDiff diff = new DumpDiff();
        put(diff.left(), "k", ValueType.SET, -1, "a");
        diff.right().begin(7, Latin1.bytes("k"), -1, ValueType.SET, 2);
        diff.right().element(Latin1.bytes("a"));
        diff.right().end();
        assertEquals(List.of("db=7 key=k set elements left=1 right=2"), diff.differences(10));
    }

    @Test
    void seesFieldExpiryAndFunctionLibraries() throws IOException {
        DumpDiff diff = new DumpDiff();
        for (long expiry : new long[] {-1, 5}) {
            put(diff.left(), "h" + expiry, ValueType.HASH, -1, "a");
            diff.right().beginTimedHash(7, Latin1.bytes("h" + expiry), -1, 1, 5);
            diff.right().timedPair(Latin1.bytes("a"), Latin1.bytes("value of a"), expiry);
            diff.right().end();
        }
        diff.left().library(Latin1.bytes("#!lua name=lib\none"));
        diff.right().library(Latin1.bytes("#!lua name=lib\ntwo"));
        assertEquals(
                Set.of("db=7 key=h5 hash value differs elements=1", "library=lib code differs"),
                Set.copyOf(diff.differences(10)));
    }

    @Test
    void seesProducersButNotTheirCountsOrExpiredMessages() throws IOException {
        StreamPart defaults = new StreamPart.Producers(100, 100, 1);
        StreamPart producer = new StreamPart.Producer(Latin1.bytes("p"), 1);
        StreamPart message = new StreamPart.Message(Latin1.bytes("m"), new StreamId(1000, 0));
        KeyDigest plain = ofStream(0);
        assertEquals(plain, ofStream(0, defaults, new StreamPart.Sent(3, 4)));
        assertNotEquals(plain, ofStream(0, new StreamPart.Producers(100, 99, 0)));
        assertNotEquals(plain, ofStream(100_999, defaults, producer, message));
        assertEquals(plain, ofStream(101_000, defaults, producer, message));
        assertNotEquals(
                ofStream(0, defaults, producer, message),
                ofStream(0, defaults, new StreamPart.Producer(Latin1.bytes("q"), 1), message));
    }

    private static KeyDigest ofStream(long nowMillis, StreamPart... parts) throws IOException {
        List<KeyDigest> digests = new ArrayList<>();
        KeyDigests sink = new KeyDigests(nowMillis) {
            @Override
            protected void key(int db, byte[] key, KeyDigest digest) {
                digests.add(digest);
            }
        };
        sink.begin(0, Latin1.bytes("k"), -1, ValueType.STREAM, 0);
        for (StreamPart part : parts) {
            sink.part(part);
        }
        sink.end();
        return digests.get(0);
    }

    private static DumpDigest.Sum ofString(byte[] value) throws IOException {
        DumpDigest digest = new DumpDigest();
        digest.string(0, Latin1.bytes("k"), -1, value);
        return digest.sum();
    }

    private static DumpDigest.Sum digest(Dump dump) throws IOException {
        DumpDigest digest = new DumpDigest();
        dump.drain(digest);
        return digest.sum();
    }

    private static DumpDigest.Sum of(ValueType type, String... elements) throws IOException {
        DumpDigest digest = new DumpDigest();
        put(digest, "k", type, -1, elements);
        return digest.sum();
    }

    private static void put(EntrySink sink, String key, ValueType type, long expiry, String... elements)
            throws IOException {
        sink.begin(7, Latin1.bytes(key), expiry, type, elements.length);
        for (String element : elements) {
            switch (type) {
                case HASH -> sink.pair(Latin1.bytes(element), Latin1.bytes("value of " + element));
                case ZSET -> sink.scored(Latin1.bytes(element), element.length());
                default -> sink.element(Latin1.bytes(element));
            }
        }
        sink.end();
    }
}
