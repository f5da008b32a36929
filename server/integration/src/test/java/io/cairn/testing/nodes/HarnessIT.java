package io.cairn.testing.nodes;

import static io.cairn.testing.nodes.Program.CAIRN;
import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the harness notices what the tests with several nodes rely on it to notice. */
class HarnessIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void reportsALostAcknowledgedWrite() throws IOException {
        NodeGroup nodes = testbed.add(1, IN_PROCESS).start();
        Client reader = testbed.closeLater(StickyClient.of(nodes, Await.PATIENCE_MILLIS));
        for (Workload workload : List.of(new NumberedKeys("key:"), new Counters("counter:"))) {
            TrackingWriter writer = new TrackingWriter(StickyClient.of(nodes, Await.PATIENCE_MILLIS), workload, 0);
            try (writer) {
                writer.awaitWrites(10);
            }
            writer.assertNoneLost(reader);
            String key = nodes.get(0).text("RANDOMKEY");
            nodes.get(0).text("DEL", key);
            String message = assertThrows(AssertionError.class, () -> writer.assertNoneLost(reader))
                    .getMessage();
            assertTrue(message.contains("acknowledged writes were lost") && message.contains(key), message);
            nodes.get(0).text("FLUSHALL");
        }
    }

    @Test
    void keepsTheLogsOnlyAfterAFailure(@TempDir Path reports, TestInfo test) throws IOException {
        Method method = test.getTestMethod().orElseThrow();
        Testbed inner = new Testbed(reports);
        inner.beforeEach(context(method, null));
        inner.add(CAIRN);
        inner.afterEach(context(method, null));
        assertEquals(List.of(), list(reports));
        assertFalse(Files.exists(inner.directory()));

        AssertionError failure = new AssertionError("the test has failed");
        inner = new Testbed(reports);
        inner.beforeEach(context(method, failure));
        Node node = inner.add(CAIRN);
        try {
            node.start();
            Await.awaitText("ready to accept connections", node::log);
        } finally {
            inner.afterEach(context(method, failure));
        }
        Path kept = list(reports).get(0);
        assertTrue(failure.getSuppressed()[0].getMessage().contains(kept.toString()));
        assertTrue(Files.readString(kept.resolve(node.name() + ".log")).contains("ready to accept connections"));
        assertTrue(Files.readString(kept.resolve(node.name() + ".info")).contains("role:master"));
        assertFalse(node.isRunning());
        assertTrue(failure.getSuppressed()[0]
                .getMessage()
                .contains(inner.directory().toString()));
        assertFalse(list(inner.directory()).isEmpty());
        LocalFiles.deleteRecursively(inner.directory());
    }

    private static ExtensionContext context(Method test, @Nullable Throwable failure) {
        return (ExtensionContext) Proxy.newProxyInstance(
                HarnessIT.class.getClassLoader(),
                new Class<?>[] {ExtensionContext.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "getExecutionException" -> Optional.ofNullable(failure);
                    case "getRequiredTestClass" -> HarnessIT.class;
                    case "getRequiredTestMethod" -> test;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    @Test
    void aCutLinkCarriesNothingInItsDirection() throws IOException {
        NodeGroup nodes = testbed.add(3, IN_PROCESS, Presets.patient(0));
        Links links = testbed.closeLater(new Links(nodes));
        Node primary = nodes.get(0).start();
        Node cutOff = nodes.get(1).startAsReplicaOf(primary);
        nodes.get(2).startAsReplicaOf(primary);
        nodes.awaitInSync(2);
        try (RespClient client = primary.connect()) {
            links.cut(primary, cutOff);
            client.succeed("SET", "key", "first");
            assertEquals(1L, client.call("WAIT", 1, 0));
            assertEquals(1L, client.call("WAIT", 2, 200));
            assertNull(cutOff.call("GET", "key"));
            links.heal();
            assertEquals(2L, client.call("WAIT", 2, 0));

            links.cut(cutOff, primary);
            client.succeed("SET", "key", "second");
            cutOff.awaitReply("second", "GET", "key");
            assertEquals(1L, client.call("WAIT", 1, 0));
            assertEquals(1L, client.call("WAIT", 2, 200), "the acknowledgement has arrived");
            links.heal();
            assertEquals(2L, client.call("WAIT", 2, 0));
        }
    }

    @Test
    void aCutAlsoStopsTheClusterBus() throws IOException {
        NodeGroup nodes = testbed.add(2, IN_PROCESS, Presets.cluster(1_000));
        Links links = testbed.closeLater(new Links(nodes));
        Cluster.join(nodes.start());
        links.cut(nodes.get(0), nodes.get(1));
        Cluster.awaitView(nodes.get(1), nodes.get(0), line -> line.contains("fail"));
        links.heal();
        Cluster.awaitView(nodes.get(1), nodes.get(0), line -> !line.contains("fail"));
    }
}
