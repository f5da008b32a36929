package io.cairn.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryRestore;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what an interrupted change of the data directory leaves, and which of these states must not be opened. */
class InterruptedChangeTest {
    @TempDir
    Path path;

    private EngineOptions options() {
        return options(path.resolve("data"));
    }

    private static EngineOptions options(Path directory) {
        return TestOptions.small(directory, false, WalOptions.defaults(), TestClock.stopped(1_000_000));
    }

    private Engine open() throws IOException {
        return Engine.open(options(), new SimpleCommands());
    }

    private Path current() {
        return path.resolve("data").resolve("CURRENT");
    }

    private long generations() throws IOException {
        try (Stream<Path> files = Files.list(path.resolve("data"))) {
            return files.filter(file -> file.getFileName().toString().startsWith("gen-"))
                    .count();
        }
    }

    @Test
    void incompleteFirstGenerationIsRecreated() throws IOException {
        Files.createDirectories(path.resolve("data").resolve("gen-000001").resolve("store"));
        Files.writeString(current(), "cairn 1 gen-000001 making\n");
        try (Engine engine = open()) {
            assertTrue(engine.isNew());
            assertEquals(0, engine.offset());
        }
        assertEquals(1, generations());
    }

    @Test
    void directoriesOfOtherProgramsAreNotTakenForLeftovers() throws IOException {
        Path data = path.resolve("data");
        Path checkpoints = data.resolve("checkpoints");
        Path model = Files.createDirectories(checkpoints.resolve("checkpoint-500"));
        IOException refused = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains(checkpoints.toString()), refused.getMessage());
        Files.delete(model);
        open().close();
        Path sources = Files.createDirectories(data.resolve("gen-java"));
        open().close();
        assertTrue(Files.exists(sources));
    }

    @Test
    void restoreMarkerOfFormat1BlocksStartupAndRestoreRestarts() throws IOException {
        Path data = path.resolve("data");
        Path leftover =
                Files.createDirectories(data.resolve("gen-000001/store")).resolve("000007.sst");
        Files.writeString(leftover, "rows");
        Files.writeString(current(), "cairn 1 gen-000001 making\n");
        Files.writeString(data.resolve("RESTORING"), "cairn 1 gen-000001 running\nearlier description\n");
        IOException refused = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains("is not restored yet"), refused.getMessage());

        try (DirectoryRestore restore = DirectoryRestore.open(options(), "description\n", StepObserver.NONE)) {
            assertEquals(DirectoryRestore.Leftover.FILES, restore.left());
            restore.retainFiles(Set.of("000007.sst"));
            assertTrue(Files.exists(leftover));
            restore.retainFiles(Set.of("000008.sst"));
        }
        assertFalse(Files.exists(leftover));
        assertFalse(Files.exists(data.resolve("RESTORING")));
        assertEquals("cairn 2 gen-000001 restore copying\ndescription\n", Files.readString(data.resolve("LOADING")));
        assertThrows(IOException.class, this::open);
    }

    @Test
    void memoryEngineWithoutWalRefusesToDiscardExistingData() throws IOException {
        open().close();
        EngineOptions volatileMemory = options().inMemory(false);
        IOException refused = assertThrows(IOException.class, () -> Engine.open(volatileMemory, new SimpleCommands()));
        assertTrue(String.valueOf(refused.getMessage()).contains("would discard"), refused.getMessage());
        open().close();
    }

    @Test
    void missingWalOrRowStoreIsNotRecreated() throws IOException {
        open().close();
        for (String part : new String[] {"wal", "store"}) {
            Path there = path.resolve("data").resolve("gen-000001").resolve(part);
            Files.move(there, path.resolve("away"));
            IOException refused = assertThrows(IOException.class, this::open);
            assertTrue(String.valueOf(refused.getMessage()).contains(part + " is missing"), refused.getMessage());
            assertFalse(Files.exists(there));
            Files.move(path.resolve("away"), there);
        }
        open().close();
    }

    @Test
    void cancelledInstallDiscardsTheStagedKeyspace() throws IOException {
        try (Engine engine = open()) {
            Staging staging = engine.stage("b".repeat(40), 500);
            staging.sink().string(0, "key".getBytes(StandardCharsets.US_ASCII), -1, new byte[3]);
            assertFalse(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> false));
            staging.close();
            assertEquals(0, engine.keyspace().state().keys(0));
            assertEquals(0, engine.offset());
            assertEquals(1, generations());
        }
    }

    @Test
    void idsMayChangeManyTimesBeforeTheNextCrash() throws IOException {
        Path data = path.resolve("data");
        try (Engine engine = Engine.open(options(), new SimpleCommands(), step -> {
            if (step == Step.IDENTITY_LOGGED) {
                copy(data);
            }
        })) {
            engine.follow();
            for (char id : new char[] {'a', 'b', 'c'}) {
                engine.adopt(WalIdentity.of(String.valueOf(id).repeat(40)), () -> true);
            }
            copy(data);
        }
        for (int i = 1; i <= copies; i++) {
            Engine.open(options(path.resolve("copy" + i)), new SimpleCommands()).close();
        }
        assertEquals(4, copies);
    }

    @Test
    void emptyKeyspaceSurvivesCrashDuringIdChange() throws IOException {
        open().close();
        try (Engine engine = Engine.open(options(), new SimpleCommands(), step -> {
            if (step == Step.IDENTITY_LOGGED) {
                copy(path.resolve("data"));
            }
        })) {
            engine.beginHistory();
        }
        assertEquals(1, copies);
        try (Engine engine = Engine.open(options(path.resolve("copy1")), new SimpleCommands())) {
            assertTrue(engine.isNew());
        }
    }

    @Test
    void dataSurvivesCrashDuringIdReset() throws IOException {
        SimpleCommands commands = new SimpleCommands();
        try (Engine engine = Engine.open(options(), commands, step -> {
            if (step == Step.IDENTITY_LOGGED) {
                copy(path.resolve("data"));
            }
        })) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            commands.run(batch, 1_000_000, 0, "SET", "key", "value");
            batch.commit();
            engine.keepRows();
            engine.renewIdentity();
            assertEquals(List.of(), engine.identity().formers());
        }
        assertTrue(copies > 0);
        for (int i = 1; i <= copies; i++) {
            try (Engine engine = Engine.open(options(path.resolve("copy" + i)), commands)) {
                assertEquals(1, engine.keyspace().state().keys(0));
            }
        }
    }

    private int copies;

    private void copy(Path from) {
        copies++;
        Path to = path.resolve("copy" + copies);
        try {
            LiveDirectory.copy(from, to);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }
}
