package io.cairn.server.embedding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.engine.budget.NativeMemory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.LogManager;
import java.util.stream.Stream;

/** The programs that {@link HostProcessIT} runs in a JVM of their own. A failed assertion makes the exit status 1. */
final class HostProgram {
    private static final int WARM_UP_CYCLES = 4;
    private static final String VALUE = "x".repeat(16 << 10);
    private static final long MAX_NATIVE_GROWTH_KIB = 24 << 10;
    private static final long MAX_GROWTH_KIB = 4 << 10;

    private HostProgram() {}

    public static void main(String[] args) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1); // a leaked thread would keep the JVM alive
        });
        switch (args[0]) {
            case "cycles" -> cycles(Integer.parseInt(args[1]));
            case "start" ->
                EmbeddedCairn.builder().directory(Path.of(args[1])).start().close();
            case "no-library" -> startWithoutNativeLibrary();
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    private static void cycles(int count) throws Exception {
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
        LogManager.getLogManager(); // TLS initializes it, and the JDK then registers a shutdown hook of its own
        List<Object> state = globalState();
        List<String> threads = javaThreads();
        for (int i = 0; i < WARM_UP_CYCLES; i++) {
            cycle(i);
        }
        serveTls();
        Usage before = Usage.measure(threads);
        System.out.println("before: " + before);
        for (int i = 0; i < count; i++) {
            cycle(i);
        }
        Usage after = Usage.measure(threads);
        System.out.println("after " + count + " cycles: " + after);
        assertEquals(state, globalState());
        assertEquals(before.rocksThreads, after.rocksThreads);
        assertTrue(after.descriptors <= before.descriptors, "open files: " + openFiles());
        assertTrue(after.heapKib - before.heapKib < MAX_GROWTH_KIB, "heap");
        assertTrue(after.directKib - before.directKib < 2 * MAX_GROWTH_KIB, "direct buffers");
        assertTrue(after.residentKib - before.residentKib < MAX_NATIVE_GROWTH_KIB, "native memory");
    }

    /** Every cycle starts a server that does some work. In turn, it also covers the other ways to start and stop. */
    private static void cycle(int number) throws IOException {
        try (EmbeddedCairn server = EmbeddedCairn.builder().start();
                RawClient client = new RawClient(server.port())) {
            for (int i = 0; i < 256; i++) {
                assertEquals("+OK\r\n", client.call("SET", "key" + i, VALUE));
            }
            assertEquals(":16384\r\n", client.call("EVAL", "return #redis.call('GET', KEYS[1])", "1", "key0"));
            if (number % 4 >= 2) {
                search(client);
            }
            switch (number % 4) {
                case 0 -> replicate(server);
                case 1 -> failToStart(server);
                case 2 -> {
                    client.send(RawClient.request("SHUTDOWN"));
                    Await.await("SHUTDOWN stops the server", () -> !server.isRunning());
                }
                default -> assertEquals("+OK\r\n", client.call("SAVE"));
            }
        }
    }

    /** The index is still open when the server stops. */
    private static void search(RawClient client) throws IOException {
        assertEquals(":1\r\n", client.call("HSET", "note", "text", "running"));
        assertEquals("+OK\r\n", client.call("FT.CREATE", "notes", "SCHEMA", "text", "TEXT"));
        Await.awaitText("*1\r\n:1\r\n", () -> client.call("FT.SEARCH", "notes", "runs", "LIMIT", "0", "0"));
    }

    private static void replicate(EmbeddedCairn primary) throws IOException {
        try (EmbeddedCairn replica = EmbeddedCairn.builder().replicaOf(primary).start();
                RawClient client = new RawClient(replica.port())) {
            Await.awaitText(":256\r\n", () -> client.call("DBSIZE"));
        }
    }

    private static void serveTls() throws IOException, GeneralSecurityException {
        Path files = Files.createTempDirectory("tls");
        TestAuthority authority = new TestAuthority("ca");
        authority.write(files, "node", authority.issue("node"));
        EmbeddedCairn.Builder builder =
                EmbeddedCairn.builder().directive("tls-port", Integer.toString(FreePort.find()));
        List<String> options = TestAuthority.directives(files, "node");
        for (int i = 0; i < options.size(); i += 2) {
            builder.directive(options.get(i).substring("--".length()), options.get(i + 1));
        }
        builder.start().close();
    }

    /** The second start must report the cause too. */
    private static void startWithoutNativeLibrary() throws IOException {
        for (int i = 0; i < 2; i++) {
            String message = assertThrows(IOException.class, EmbeddedCairn.builder()::start)
                    .getMessage();
            assertTrue(message.contains("cannot load RocksDB's native library"), message);
        }
        EmbeddedCairn.builder().directive("engine", "memory").start().close();
    }

    private static void failToStart(EmbeddedCairn running) {
        for (EmbeddedCairn.Builder builder : List.of(
                EmbeddedCairn.builder().directory(running.directory()),
                EmbeddedCairn.builder().port(running.port()),
                EmbeddedCairn.builder()
                        .directive("cluster-enabled", "yes")
                        .directive("cluster-port", "1") // the start fails before it binds a port
                        .directive("rename-command", "unknown", "other"),
                EmbeddedCairn.builder().directive("load-rdb", running.directory() + "/missing.rdb"))) {
            assertThrows(IOException.class, builder::start);
        }
    }

    private static List<Object> globalState() throws ReflectiveOperationException {
        Map<Object, Object> properties = new HashMap<>(System.getProperties());
        properties.remove("user.timezone"); // the JDK sets it on first use
        return Arrays.asList(
                properties,
                Thread.getDefaultUncaughtExceptionHandler(),
                System.out,
                System.err,
                List.of(java.security.Security.getProviders()),
                staticMap("java.lang.ApplicationShutdownHooks", "hooks"),
                staticMap("jdk.internal.misc.Signal", "handlers"));
    }

    private static Map<?, ?> staticMap(String className, String name) throws ReflectiveOperationException {
        Field field = Class.forName(className).getDeclaredField(name);
        field.setAccessible(true);
        return new HashMap<>((Map<?, ?>) field.get(null));
    }

    private static List<String> openFiles() throws IOException {
        List<String> files = new ArrayList<>();
        for (Path descriptor : Usage.list("/proc/self/fd")) {
            if (Files.isSymbolicLink(descriptor)) { // that of the listing is closed again
                files.add(Files.readSymbolicLink(descriptor).toString());
            }
        }
        files.removeIf(file -> file.endsWith(".jar"));
        return files;
    }

    private static List<String> javaThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                // RocksDB runs ldd once, and the JDK keeps this thread for a minute afterwards.
                .filter(name -> !name.startsWith("process reaper"))
                .sorted()
                .toList();
    }

    /** The resources of the process. Its heap has a fixed resident size, so the rest is native memory. */
    private record Usage(long rocksThreads, int descriptors, long heapKib, long directKib, long residentKib) {
        static Usage measure(List<String> expectedThreads) throws IOException, InterruptedException {
            // Netty's global executor stops its thread after an idle second.
            Await.await(
                    () -> "only " + expectedThreads + " remain of " + javaThreads(),
                    () -> javaThreads().equals(expectedThreads));
            int descriptors = list("/proc/self/fd").size(); // before a collection can close leaked ones
            for (int i = 0; i < 3; i++) {
                System.gc();
                Thread.sleep(200); // direct buffers are freed in the background
            }
            List<String> names = new ArrayList<>();
            for (Path task : list("/proc/self/task")) {
                names.add(Files.readString(task.resolve("comm")));
            }
            long direct = NativeMemory.allocatedBytes()
                    + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                            .mapToLong(BufferPoolMXBean::getMemoryUsed)
                            .sum();
            String resident = Await.field(Files.readString(Path.of("/proc/self/status")), "RssAnon");
            return new Usage(
                    names.stream().filter(name -> name.startsWith("rocksdb")).count(),
                    descriptors,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 10,
                    direct >> 10,
                    Long.parseLong(resident.replaceAll("\\D", "")));
        }

        private static List<Path> list(String directory) throws IOException {
            try (Stream<Path> entries = Files.list(Path.of(directory))) {
                return entries.toList();
            }
        }
    }
}
