package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the types of vectors, and graphs in which vectors are repeated. */
final class VectorRulesTest extends SearchNode {
    private static final int DIMENSIONS = 16;
    private static final int KEYS = 2500;
    private static final int EQUAL_KEYS = 300;

    private String distance(String index, String target) {
        return text("FT.SEARCH ? `*=>[KNN 1 @v $v AS d]` RETURN 1 d PARAMS 2 v ? DIALECT 2", index, target);
    }

    private static String bytes(String hex) {
        return ByteText.of(HexFormat.of().parseHex(hex));
    }

    /** The columns have the encodings of 0.1, -2 and infinity, and the squared distance of the first two. */
    @ParameterizedTest
    @CsvSource({
        "FLOAT64, 9a9999999999b93f, 00000000000000c0, 000000000000f07f, 4.41",
        "FLOAT16, 662e, 00c0, 007c, 4.40989732742",
        "BFLOAT16, cd3d, 00c0, 807f, 4.41040992737"
    })
    void hashesAndJsonHaveThePrecisionOfTheType(
            String type, String tenth, String target, String infinity, String distance) throws IOException {
        String field = " VECTOR HNSW 6 TYPE " + type + " DIM 1 DISTANCE_METRIC L2";
        create("h SCHEMA v" + field);
        create("j ON JSON SCHEMA $.v AS v" + field);
        Runnable writes = () -> {
            succeed("HSET h v ?", bytes(tenth));
            succeed("HSET infinite v ?", bytes(infinity));
            succeed("JSON.SET j $ {\"v\":[0.1]}");
            succeed("JSON.SET invalid $ ?", type.equals("FLOAT64") ? "{\"v\":[]}" : "{\"v\":[1e39]}");
        };
        check(writes, () -> {
            for (String index : List.of("h", "j")) {
                assertEquals("[1, " + index + ", [d, " + distance + "]]", distance(index, bytes(target)));
                assertEquals(1L, info(index, "hash_indexing_failures"));
            }
        });
    }

    @Test
    void acceptsAnyFiniteVector() throws IOException {
        create("l2 SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2");
        create("ip SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP");
        check("HSET a v aaaaaaaa\nHSET z v zzzzzzzz", () -> {
            assertEquals("[1, a, [d, 0]]", distance("l2", "aaaaaaaa"));
            assertEquals(List.of("z", "a"), nearest("ip", "*", 2, "aaaaaaaa"));
        });
    }

    @Test
    void aRareTagDoesNotPrecedeANearerVector() throws IOException {
        create("i SCHEMA g TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        check(
                "HSET c g rare v CCCC\nHSET b g common v BBBB\nHSET a g common v AAAA",
                () -> assertEquals(List.of("a", "b", "c"), nearest("i", "(@g:{rare|common})", 3, "AAAA")));
    }

    /** The second round merges a graph that has copies, and the third one whose original has been deleted. */
    @Seeded(runs = 1, longRuns = 10)
    void repeatedVectorsHideNoKeys(long seed) throws IOException {
        Random random = new Random(seed);
        String repeated = vector(random);
        List<String> vectors = new ArrayList<>();
        create("i SCHEMA odd TAG v VECTOR HNSW 10 TYPE FLOAT32 DIM " + DIMENSIONS
                + " DISTANCE_METRIC COSINE EF_CONSTRUCTION 40 EF_RUNTIME 40");
        Set<String> equal = new TreeSet<>();
        for (int round = 0; round < 3; round++) {
            for (int n = 0; n < KEYS; n++) {
                String key = "k" + vectors.size();
                vectors.add(n < EQUAL_KEYS ? repeated : vector(random));
                succeed("HSET ? odd ? v ?", key, n % 2, vectors.get(vectors.size() - 1));
                if (n < EQUAL_KEYS) {
                    equal.add(key);
                }
            }
            awaitFiles();
            Await.await("the graph", () -> (Long) info("i", "num_docs_without_graph") < 2048);
            if (round == 1) {
                succeed("DEL k0");
                equal.remove("k0");
            }
            long found = random.ints(0, vectors.size())
                    .filter(n -> n % KEYS >= EQUAL_KEYS)
                    .limit(100)
                    .filter(n -> nearest("i", "*", 1, vectors.get(n)).contains("k" + n))
                    .count();
            assertTrue(found >= 97, found + " of 100 keys were found by their own vector");
            for (String filter : List.of("*", "@odd:{1}")) {
                List<String> some = nearest("i", filter, 40, repeated);
                assertTrue(
                        some.size() == 40
                                && equal.containsAll(some)
                                && keys("i ?", filter).containsAll(some),
                        some::toString);
            }
            assertEquals(
                    equal, new TreeSet<>(keys("i `@v:[VECTOR_RANGE 0.0001 $v]` PARAMS 2 v ? DIALECT 2", repeated)));
        }
    }

    private List<String> nearest(String index, String filter, int count, String target) {
        return keys("? ? PARAMS 2 v ? DIALECT 2", index, filter + "=>[KNN " + count + " @v $v]", target);
    }

    private static String vector(Random random) {
        ByteBuffer bytes = ByteBuffer.allocate(Float.BYTES * DIMENSIONS).order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining()) {
            bytes.putFloat((float) random.nextGaussian());
        }
        return ByteText.of(bytes.array());
    }
}
