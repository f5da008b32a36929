package io.cairn.server.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.entry.ValueType;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Passes {@link EveryContent} from each kind of server through each tool that reads data. */
final class EveryContentIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    static List<PeerServer> peers() {
        return Tier.choose(List.of(PeerServer.INSTALLED, PeerServer.VALKEY_9_1), List.of(PeerServer.values()));
    }

    private Path path(String name) {
        return testbed.directory().resolve(name);
    }

    private static CommandRun cairn(Object... arguments) {
        return CommandRun.of(arguments).exited(0);
    }

    private Node node() throws IOException {
        return testbed.add(Program.IN_PROCESS, "--rdb-search-indexes", "yes");
    }

    private Path save(Node node, String name) throws IOException {
        node.awaitReply("OK", "SAVE");
        return Files.copy(node.directory().resolve("dump.rdb"), path(name));
    }

    @ParameterizedTest
    @MethodSource("peers")
    @RotatedArguments(oneIn = 2)
    void fromAPeer(PeerServer peer) throws IOException {
        throughEveryTool(testbed.add(Program.peer(peer)).start(), peer);
    }

    @Test
    void fromCairn() throws IOException {
        Node source = node().start();
        JsonObject report = throughEveryTool(source, null);
        assertEquals(
                Stream.of(ValueType.values())
                        .filter(type -> type.compareTo(ValueType.INDEX) < 0)
                        .map(ValueType::typeName)
                        .collect(Collectors.toSet()),
                values(report, "types", "type"));
        assertEquals(
                Set.of("old_items", "old_documents", "new_items", "new_documents"), values(report, "indexes", "name"));

        source.text("CONFIG", "SET", "rdb-search-indexes", "no");
        assertEquals(report, contents("-p", source.port()));
        Node merged = node().directory(path("merged")).start();
        merged.awaitReply("[1, new_item]", "FT.SEARCH", "new_shop", "shoes", "NOCONTENT");
    }

    private JsonObject throughEveryTool(Node source, @Nullable PeerServer peer) throws IOException {
        // Half of the data moves in a snapshot, and half in the replication stream.
        Node replica = node();
        try (RespClient client = source.connect()) {
            EveryContent.write(client, peer, "old_");
            replica.start().follow(source);
            replica.awaitInfo("master_link_status:up");
            EveryContent.write(client, peer, "new_");
            client.succeed("SET", "last", "written");
            replica.awaitReply("written", "GET", "last");
        }
        Path original = save(source, "original.rdb");
        Path moved = save(replica, "moved.rdb");
        cairn("rdb", "diff", "--skip-expired", original, moved);
        if (peer == null) {
            cairn("check-replicas", "-p", source.port());
        }

        JsonObject report = contents(original);
        assertEquals(
                Long.parseLong(source.text("DBSIZE")) + 2, report.get("keys").getAsLong());
        assertEquals(2, report.get("libraries").getAsInt());
        assertEquals(report, contents("-p", source.port()));

        cairn("load", "--dir", path("merged"), original, Files.copy(original, path("copy.rdb")));
        // The size of a sorted set's rank index depends on the order of its members, which a load changes.
        JsonObject loaded = contents(path("merged"));
        for (String member : List.of("keys", "expiring_keys", "libraries", "indexes", "notes")) {
            assertEquals(report.get(member), loaded.get(member), member);
        }
        assertHolds(original, path("merged"));

        replica.promote();
        cairn("backup", "take", path("archive"), "-p", replica.port());
        replica.stop();
        throughTheToolsForDirectories(replica.directory(), moved, peer == null);
        return report;
    }

    private void throughTheToolsForDirectories(Path directory, Path expected, boolean hasIndexes) throws IOException {
        cairn("check", directory);
        assertTrue(cairn("log", directory, "--key", "new_jobs").out().contains("XACK"));
        cairn("salvage", directory, path("salvaged"));
        assertHolds(expected, path("salvaged"));
        cairn("backup", "verify", path("archive"));
        cairn("backup", "restore", path("archive"), path("restored"));
        assertHolds(expected, path("restored"));

        String omitted = cairn("backup", "export", directory, "--commands", path("commands"))
                .messages();
        assertTrue(omitted.contains("function libraries were not exported"), omitted);
        assertEquals(hasIndexes, omitted.contains("search indexes were not exported"), omitted);
        cairn("load", "--dir", path("replayed"), path("commands"));
        assertEquals(
                "library=new_lib only on the left\nlibrary=old_lib only on the left\n",
                CommandRun.of("rdb", "diff", "--skip-expired", expected, export(path("replayed")))
                        .exited(1)
                        .out());
    }

    private Path export(Path directory) throws IOException {
        Path dump = path(directory.getFileName() + ".rdb");
        cairn("backup", "export", directory, "--dump", dump);
        return dump;
    }

    private void assertHolds(Path expected, Path directory) throws IOException {
        Path dump = export(directory);
        cairn("rdb", "diff", "--strict", expected, dump);
        assertEquals(
                cairn("rdb", "digest", "--json", expected).json().get("digest"),
                cairn("rdb", "digest", "--json", dump).json().get("digest"));
    }

    /** The report without what depends on the kind of source. */
    private static JsonObject contents(Object... source) {
        JsonObject report = cairn(Stream.concat(Stream.of("rdb", "report", "--json"), Stream.of(source))
                        .toArray())
                .json();
        List.of("sources", "largest_keys", "estimate").forEach(report::remove);
        return report;
    }

    private static Set<String> values(JsonObject report, String list, String member) {
        return report.getAsJsonArray(list).asList().stream()
                .map(each -> each.getAsJsonObject().get(member).getAsString())
                .collect(Collectors.toSet());
    }
}
