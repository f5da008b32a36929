package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the definitions of search indexes are kept like data. A scripted primary stands in for Redis 8. */
final class IndexDefinitionsIT {
    private static final String SCHEMA =
            "ON JSON PREFIX 2 a: b: STOPWORDS 1 the SCHEMA $.t AS t TEXT WEIGHT 2.0 NOSTEM $.g AS g TAG SEPARATOR | SORTABLE"
                    + " $.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE M 8";

    @TempDir
    private Path path;

    private static List<IndexDefinition> definitions(RunningServer server) {
        return IndexDefinitions.all(server.context().keyspace().store());
    }

    private static void define(ScriptedPrimary primary, RespClient replica) throws IOException {
        primary.send("_FT._CREATEIFNX docs " + SCHEMA);
        primary.send("FT.CREATE docs SCHEMA other TAG");
        primary.send("_FT._ALTERIFNX docs SCHEMA ADD $.n AS n NUMERIC");
        primary.send("FT._ALIASADDIFNX current docs");
        primary.send("FT._CREATEIFNX gone SCHEMA f GEOSHAPE");
        primary.send("_FT._DROPINDEXIFX gone _FORCEKEEPDOCS");
        primary.send("FT.SUGADD suggestions word 1");
        primary.send("SET last 1");
        Await.await("the stream is applied", () -> replica.call("GET", "last") != null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void followTheStreamAFullResyncAndARestartUntilAFlush(String engine) throws IOException {
        List<IndexDefinition> expected = List.of(new IndexDefinition(
                "docs", List.of((SCHEMA + " SCHEMA ADD $.n AS n NUMERIC").split(" ")), List.of("current")));
        String[] directives = {"--engine", engine, "--dir", path.toString()};
        try (RunningServer middle = RunningServer.start();
                RunningServer last = RunningServer.start(directives);
                RespClient relay = new RespClient(middle.port());
                RespClient copy = new RespClient(last.port());
                ScriptedPrimary primary = new ScriptedPrimary(relay)) {
            define(primary, relay);
            assertEquals(expected, definitions(middle));
            copy.succeed("REPLICAOF", "127.0.0.1", middle.port());
            Await.awaitInSync(relay, copy);
            copy.succeed("REPLICAOF", "NO", "ONE");
        }
        try (RunningServer server = RunningServer.start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SELECT", 1);
            client.succeed("FLUSHDB");
            assertEquals(expected, definitions(server));
            client.succeed("FLUSHALL");
            assertEquals(List.of(), definitions(server));
        }
    }

    @Test
    void aReplicaAppliesSkipInitialScanAndLaterDeletesNoKeyThatRedisWouldKeep() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port());
                ScriptedPrimary primary = new ScriptedPrimary(client)) {
            primary.send("HSET old colour red size 1");
            primary.send("_FT._CREATEIFNX docs SKIPINITIALSCAN SCHEMA colour TAG");
            primary.send("_FT._ALTERIFNX docs SKIPINITIALSCAN SCHEMA ADD size NUMERIC");
            primary.send("SET last 1");
            Await.await("the stream is applied", () -> client.call("GET", "last") != null);
            client.succeed("REPLICAOF", "NO", "ONE");
            assertTrue(client.call("FT.DROPINDEX", "docs", "DD") instanceof RespClient.Failure refusal
                    && refusal.message().contains("SKIPINITIALSCAN"));
            assertEquals(1L, client.succeed("EXISTS", "old"));
        }
    }

    @Test
    void areInRdbFilesInTheFormOfCairnOrOfRedis() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port());
                ScriptedPrimary primary = new ScriptedPrimary(client)) {
            define(primary, client);
            assertEquals(
                    List.of("current"),
                    savedAndLoaded(server, client).getFirst().aliases());
            client.succeed("CONFIG", "SET", "rdb-search-indexes", "yes");
            IndexDefinition loaded = savedAndLoaded(server, client).get(0);
            assertEquals(List.of("current"), loaded.aliases());
            assertEquals(
                    "ON JSON PREFIX 2 a: b: SCORE 1.0 LANGUAGE english STOPWORDS 1 the SCHEMA $.t AS t TEXT WEIGHT 2.0 NOSTEM"
                            + " SCHEMA ADD $.g AS g TAG SEPARATOR | SORTABLE SCHEMA ADD $.v AS v VECTOR HNSW 12 TYPE FLOAT32 DIM 4"
                            + " DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 200 EF_RUNTIME 10 SCHEMA ADD $.n AS n NUMERIC",
                    String.join(" ", loaded.arguments()));
        }
    }

    @Test
    void areInTheFileThatRedisCliFetches() throws IOException, InterruptedException {
        try (RunningServer server = RunningServer.start("--repl-diskless-sync-delay", "0");
                RespClient client = new RespClient(server.port())) {
            client.succeed("FT.CREATE", "docs", "SCHEMA", "colour", "TAG");
            String dump = path.resolve("fetched.rdb").toString();
            Process tool = new ProcessBuilder("redis-cli", "-h", "127.0.0.1", "-p", "" + server.port(), "--rdb", dump)
                    .redirectErrorStream(true)
                    .start();
            String output = new String(tool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, tool.waitFor(), output);
            try (RunningServer other = RunningServer.start("--load-rdb", dump)) {
                assertEquals(
                        List.of("docs"),
                        definitions(other).stream().map(IndexDefinition::name).toList());
            }
        }
    }

    @Test
    void aReplicaOfRedisSearchesWhatItCanAndReportsTheRest() throws IOException {
        String snapshot;
        try (RunningServer source = RunningServer.inMemory("--rdb-search-indexes", "yes");
                RespClient client = new RespClient(source.port())) {
            client.succeed("FT.CREATE", "saved", "SCHEMA", "colour", "TAG");
            client.succeed("HSET", "first", "colour", "red");
            client.succeed("SAVE");
            snapshot = Files.readString(source.directory().resolve("dump.rdb"), StandardCharsets.ISO_8859_1);
        }
        try (RunningServer server = RunningServer.start("--search-timeout", "0");
                RespClient client = new RespClient(server.port());
                ScriptedPrimary primary = new ScriptedPrimary(client, snapshot)) {
            primary.send(
                    "_FT._CREATEIFNX shapes SCHEMA f GEOSHAPE",
                    "_FT._CREATEIFNX nonsense SCHEMA",
                    "MULTI",
                    "_FT._CREATEIFNX streamed SCHEMA colour TAG",
                    "_FT.DICTADD words one",
                    "HSET second colour red",
                    "EXEC");
            for (String name : List.of("saved", "streamed")) {
                assertEquals(List.of(2L), client.list("FT.SEARCH", name, "@colour:{red}", "LIMIT", 0, 0));
            }
            assertTrue(String.valueOf(client.call("FT.SEARCH", "shapes", "*")).contains("GEOSHAPE"));
            assertTrue(client.text("INFO", "search").contains("search_indexes_unavailable:2"));
            assertTrue(client.text("INFO", "health").contains("severity=warning,code=index_unsupported"));
        }
    }

    private static List<IndexDefinition> savedAndLoaded(RunningServer server, RespClient client) throws IOException {
        client.succeed("SAVE");
        try (RunningServer other = RunningServer.start(
                "--load-rdb", server.directory().resolve("dump.rdb").toString())) {
            return definitions(other);
        }
    }
}
