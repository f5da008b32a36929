package io.cairn.snapshot.chunk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.directory.StoreFiles;
import io.cairn.engine.directory.StoreProfile;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.StorageException;
import io.cairn.testing.Latin1;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests sending the files of a checkpoint as chunks, and writing and verifying those of an untrusted peer. */
class FileChunksTest {
    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    private Engine engine(String name) throws IOException {
        return Engine.open(EngineOptions.defaults(directory.resolve(name)), new SimpleCommands());
    }

    private Engine primary() throws IOException {
        Engine engine = engine("primary");
        byte[] value = new byte[600_000];
        new Random(1).nextBytes(value);
        engine.load(sink -> {
            sink.string(0, Latin1.bytes("string"), -1, value);
            sink.begin(1, Latin1.bytes("blob"), -1, ValueType.HASH, 1);
            sink.pair(Latin1.bytes("field"), value);
            sink.end();
        });
        return engine;
    }

    /** Takes one chunk from each attempt, and returns the new files. */
    private static List<Path> copy(Checkpoint checkpoint, Path target) throws IOException {
        List<Path> files = StoreFiles.of(checkpoint);
        long bytes = files.stream().mapToLong(file -> file.toFile().length()).sum();
        List<Path> copies = new ArrayList<>();
        try (FileChunkWriter writer = new FileChunkWriter(target, bytes, ChunkPosition.START)) {
            writer.recover();
            while (!writer.position().isEnd()) {
                try (FileReadAhead source = FileReadAhead.start(
                        files, ChunkPosition.parse(writer.position().encode()), task -> new Thread(task).start())) {
                    Chunk chunk = source.next();
                    Stream.ofNullable(writer.append(chunk, chunk.end(writer.position())))
                            .forEach(copies::add);
                }
            }
        }
        for (int i = 0; i < files.size(); i++) {
            assertEquals(-1, Files.mismatch(files.get(i), copies.get(i)));
        }
        return copies;
    }

    @Test
    void copiesOnlyDataFilesAndDetectsCorruptionInEach() throws IOException {
        try (Engine primary = primary();
                Checkpoint checkpoint = primary.checkpoint()) {
            Set<String> kinds = new TreeSet<>();
            for (Path file : copy(checkpoint, directory.resolve("copy"))) {
                kinds.add(file.getFileName().toString().replaceAll("[0-9]", ""));
                StoreFiles.verify(file);
                byte[] bytes = Files.readAllBytes(file);
                bytes[file.toString().endsWith(".sst") ? 10 : bytes.length - 10] ^= 1;
                Files.write(file, bytes);
                assertThrows(CorruptStoreException.class, () -> StoreFiles.verify(file), file.toString());
            }
            assertEquals(Set.of(".sst", ".blob", "MANIFEST-"), kinds);
            try (FileReadAhead source =
                    FileReadAhead.start(StoreFiles.of(checkpoint), ChunkPosition.parse("0:5:5:30"), Runnable::run)) {
                assertThrows(IOException.class, source::next);
            }
        }
    }

    @Test
    void noticesAnyChangeInTheHeaderOfABlobFile() throws IOException {
        try (Engine primary = primary();
                Checkpoint checkpoint = primary.checkpoint()) {
            assertFalse(checkpoint.hasUnexpectedBlobHeader());
            Path blob = StoreFiles.of(checkpoint).stream()
                    .filter(file -> file.toString().endsWith(".blob"))
                    .findAny()
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(blob);
            for (int at = 0; at < 30; at++) {
                bytes[at] ^= 1;
                Files.write(blob, bytes);
                assertTrue(checkpoint.hasUnexpectedBlobHeader(), "byte " + at);
                bytes[at] ^= 1;
            }
        }
    }

    @Test
    void completesOnlyWithAllFilesOfTheAnnouncedPosition() throws IOException {
        try (Engine primary = primary();
                Checkpoint checkpoint = primary.checkpoint();
                Staging staging = primary.stageFiles()) {
            List<Path> files = copy(checkpoint, staging.rowsDirectory());
            StoreFiles.writeCurrent(staging.rowsDirectory());
            String id = primary.identity().id();
            long offset = primary.offset();
            assertThrows(IOException.class, () -> staging.completeFiles(id, offset + 1, -1));
            assertThrows(IOException.class, () -> staging.completeFiles("0".repeat(40), offset, -1));
            for (Path file : files) {
                Path aside = Files.move(file, directory.resolve("aside"));
                assertThrows(StorageException.class, () -> staging.completeFiles(id, offset, -1), file.toString());
                Files.move(aside, file);
            }
            staging.completeFiles(id, offset, -1);
            assertEquals(2, staging.state().allKeys());
        }
    }

    private static void append(FileChunkWriter writer, ChunkPosition end, int bytes) throws IOException {
        Chunk chunk =
                Chunk.of(writer.position(), end, bytes, new byte[bytes], bytes, new byte[Chunk.scratchBytes(bytes)]);
        writer.append(chunk, chunk.end(writer.position()));
    }

    @Test
    void refusesOtherNames() throws IOException {
        Path store = directory.resolve("store");
        for (String name : List.of(
                "../000001.sst",
                directory + "/000001.sst",
                "000001.sst/..",
                "..\\000001.sst",
                "000001.sst\n",
                "000001.sst\0",
                "",
                "CURRENT",
                "KEY_FILTER",
                "BOOT",
                "OPTIONS-000001",
                "000001.log")) {
            try (FileChunkWriter writer = new FileChunkWriter(store, 1, ChunkPosition.START)) {
                writer.recover();
                assertThrows(
                        CorruptChunkException.class,
                        () -> append(writer, ChunkPosition.after(0, Latin1.bytes(name)), 1),
                        name);
            }
        }
        assertEquals(List.of(), LiveDirectory.files(directory));
    }

    @Seeded(runs = 1, longRuns = 50)
    void staysWithinItsDirectoryAndSizeWhateverThePositions(long seed) throws IOException {
        Random random = new Random(seed);
        Path store = directory.resolve("store");
        for (int i = 0; i < 300; i++) {
            try (FileChunkWriter writer = new FileChunkWriter(store, 4, ChunkPosition.START)) {
                writer.recover();
                assertThrows(CorruptChunkException.class, () -> {
                    while (true) {
                        append(writer, randomPosition(random), random.nextInt(4));
                    }
                });
            }
            List<Path> files = LiveDirectory.files(directory);
            assertTrue(files.stream().allMatch(file -> file.getParent().equals(store)), files::toString);
            assertTrue(files.stream().mapToLong(file -> file.toFile().length()).sum() <= 4);
        }
    }

    private static ChunkPosition randomPosition(Random random) {
        byte[] name = Latin1.bytes((random.nextInt(8) == 0 ? "../" : "") + "00000" + random.nextInt(3) + ".sst");
        if (random.nextInt(8) == 0) {
            name[random.nextInt(1, name.length)] = (byte) random.nextInt();
        }
        return switch (random.nextInt(8)) {
            case 0 -> ChunkPosition.END;
            case 1, 2, 3 -> new ChunkPosition(random.nextInt(8) / 7, name, random.nextInt(4), 0);
            default -> ChunkPosition.after(0, name);
        };
    }

    @Seeded(runs = 1, longRuns = 50)
    void profilesNameTheirFirstDifference(long seed) {
        EngineOptions options = EngineOptions.defaults(directory);
        StoreProfile profile = new StoreProfile(options, Limits.DEFAULT);
        String text = profile.encode();
        assertNull(profile.difference(text));
        assertEquals(
                "cluster-enabled", profile.difference(new StoreProfile(options.inSlots(), Limits.DEFAULT).encode()));
        assertEquals("formats", profile.difference(text + ",later=1"));
        for (String entry : text.split(",", -1)) {
            assertEquals(entry.substring(0, entry.indexOf('=')), profile.difference(text.replace(entry, entry + "1")));
        }
        Random random = new Random(seed);
        for (int i = 0; i < 300; i++) {
            int at = random.nextInt(text.length());
            assertNotNull(profile.difference(text.substring(0, at)));
            assertNotNull(profile.difference(text.substring(0, at) + (char) random.nextInt(128) + text.substring(at)));
        }
    }
}
