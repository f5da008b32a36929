package io.cairn.server.search.request;

import static io.cairn.server.search.request.SearchServer.blob;
import static io.cairn.server.search.request.SearchServer.words;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests KNN and range queries, by an exact scan and on graphs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class VectorSearchIT {
    private static final String TARGET = "PARAMS 2 b ? DIALECT 2";

    private final SearchServer s = new SearchServer();

    @BeforeEach
    void clear() {
        s.succeed("FLUSHALL");
    }

    @AfterAll
    void stop() throws IOException {
        s.close();
    }

    private void create(String metric) {
        s.create(metric, "SCHEMA kind TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC " + metric);
        s.succeed("HSET far kind a v ?", blob(0, 4));
        s.succeed("HSET near kind b v ?", blob(1, 0));
        s.succeed("HSET mid kind a v ?", blob(-2, 0));
        s.succeed("HSET none kind a");
        s.succeed("HSET short kind a v ?", blob(1));
    }

    @Test
    void aFieldWithTheNameOfTheDistanceDoesNotReplaceIt() {
        create("L2");
        s.succeed("HSET near d stored");
        for (String command : List.of("FT.SEARCH L2 ? ", "FT.AGGREGATE L2 ? LOAD * ")) {
            String reply = s.text(command + TARGET, "*=>[KNN 1 @v $b AS d]", blob(2, 0));
            assertTrue(reply.contains("[d, 1, ") && !reply.contains("stored"), reply);
        }
    }

    @Test
    void reportsTheDistancesOfRedis() throws IOException {
        List.of("L2", "IP", "COSINE").forEach(this::create);
        for (int pass = 0; pass < 2; pass++) {
            String search = " ? RETURN 1 d SORTBY d " + TARGET;
            String query = "*=>[KNN 5 @v $b AS d]";
            assertEquals(
                    "[3, near, [d, 1], mid, [d, 16], far, [d, 20]]",
                    s.text("FT.SEARCH L2" + search, query, blob(2, 0)));
            assertEquals(
                    "[3, near, [d, -1], far, [d, 1], mid, [d, 5]]", s.text("FT.SEARCH IP" + search, query, blob(2, 0)));
            assertEquals(
                    "[3, near, [d, 0], far, [d, 1], mid, [d, 2]]",
                    s.text("FT.SEARCH COSINE" + search, query, blob(2, 0)));
            for (String index : List.of("L2", "IP", "COSINE")) {
                s.awaitFiles(index);
            }
        }
    }

    @Test
    void filtersBeforeItSelectsNeighbours() throws IOException {
        create("L2");
        for (int pass = 0; pass < 2; pass++) {
            assertEquals("near mid", s.keys("L2", "*=>[KNN 2 @v $b]", TARGET, blob(0, 0)));
            assertEquals("mid far", s.keys("L2", "(@kind:{a})=>[KNN 2 @v $b]", TARGET, blob(0, 0)));
            assertEquals(
                    "far mid",
                    s.keys("L2", "(@kind:{a})=>[KNN 2 @v $b]", "SORTBY __v_score DESC " + TARGET, blob(0, 0)));
            assertEquals(
                    "near mid", s.keys("L2", "@v:[VECTOR_RANGE 4 $b]=>{$YIELD_DISTANCE_AS: d}", TARGET, blob(0, 0)));
            assertEquals("far none", s.keys("L2", "@kind:{a} -@v:[VECTOR_RANGE 4 $b]", TARGET, blob(0, 0)));
            assertEquals(
                    "[1, near, [__v_score, 1, kind, b, v, " + blob(1, 0) + "]]",
                    s.text("FT.SEARCH L2 ? " + TARGET, "*=>[KNN 1 @v $b]", blob(0, 0)));
            assertEquals(
                    "[1, mid, [d, 4]]",
                    s.text(
                            "FT.SEARCH L2 ? RETURN 1 d " + TARGET,
                            "@kind:{a} @v:[VECTOR_RANGE 5 $b]=>{$YIELD_DISTANCE_AS: d}",
                            blob(0, 0)));
            assertEquals(
                    "[2, [d, 1, kind, b], [d, 4, kind, a]]",
                    s.text("FT.AGGREGATE L2 ? LOAD 1 @kind " + TARGET, "*=>[KNN 2 @v $b AS d]", blob(0, 0)));
            s.awaitFiles("L2");
        }
        assertEquals(1L, s.info("L2", "hash_indexing_failures"));
        assertEquals(
                "-Error parsing vector similarity query: query vector blob size (4) does not match index's expected size (8).",
                s.text("FT.SEARCH L2 ? " + TARGET, "*=>[KNN 1 @v $b]", blob(0)));
    }

    @Test
    void readsVectorsFromJsonArrays() {
        s.succeed(
                "FT.CREATE j ON JSON SCHEMA $.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 INITIAL_CAP 5");
        s.succeed("JSON.SET a $ {\"v\":[1,0.5]}");
        s.succeed("JSON.SET b $ {\"v\":[1,\"x\"]}");
        assertEquals(
                "[1, a, [d, 1.25, $, {\"v\":[1,0.5]}]]",
                s.text("FT.SEARCH j ? SORTBY d " + TARGET, "(*)=>[ KNN 3 @v $b AS d ]", blob(0, 0)));
    }

    @Test
    void findsNearlyAllNeighboursInAGraphAndNoDeletedOne() throws IOException {
        Random random = new Random(90);
        s.fill(3000, n -> words("HSET ? kind ? v ?", "k" + n, n % 100 == 0 ? "rare" : "common", vector(random)));
        s.succeed("FT.CREATE exact SCHEMA kind TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 8 DISTANCE_METRIC COSINE");
        s.succeed(
                "FT.CREATE graph SCHEMA kind TAG v VECTOR HNSW 10 TYPE FLOAT32 DIM 8 DISTANCE_METRIC COSINE EF_CONSTRUCTION 40 EF_RUNTIME 40");
        Await.await(
                "the graph",
                () -> s.info("graph", "num_docs").equals(3000L)
                        && s.info("graph", "num_docs_without_graph").equals(0L));
        int found = 0;
        for (int i = 0; i < 20; i++) {
            String target = vector(random);
            String query =
                    (i % 2 == 0 ? "*" : "(@kind:{common}" + " -@kind:{none}".repeat(i) + ")") + "=>[KNN 10 @v $b]";
            List<String> exact = new ArrayList<>(
                    List.of(s.keys("exact", query, TARGET, target).split(" ")));
            List<String> graph = List.of(s.keys("graph", query, TARGET, target).split(" "));
            exact.retainAll(graph);
            found += exact.size();
            assertEquals(
                    s.keys("exact", "@kind:{rare}=>[KNN 10 @v $b]", TARGET, target),
                    s.keys("graph", "@kind:{rare}=>[KNN 10 @v $b]", TARGET, target));
            s.succeed("DEL " + graph.get(0));
            s.succeed("HSET new kind common v ?", target);
            List<String> after = List.of(s.keys("graph", query, TARGET, target).split(" "));
            assertEquals(List.of("new", 10), List.of(after.get(0), after.size()));
            assertFalse(after.contains(graph.get(0)));
            s.succeed("DEL new");
        }
        assertTrue(found >= 190, found + " of 200");
    }

    private static String vector(Random random) {
        float[] vector = new float[8];
        for (int i = 0; i < vector.length; i++) {
            vector[i] = (float) random.nextGaussian();
        }
        return blob(vector);
    }
}
