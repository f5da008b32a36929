package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SamplePrefetcherTest {
    private static final byte[] WRITE = RequestEncoder.encode("SET", "key", "value");

    private final SimpleCommands commands = new SimpleCommands();
    private Engine engine;

    private final CommandExecutor dryRuns = new CommandExecutor() {
        @Override
        public DryRun dryRun(int db, byte[][] args) {
            return new DryRun(0, batch -> commands.execute(batch, db, args));
        }

        @Override
        public void execute(CommandBatch batch, int db, byte[][] args) {
            throw new AssertionError("a sample was executed");
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return false;
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            commands.keys(db, args, each);
        }
    };

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        engine = Engine.open(EngineOptions.defaults(directory), commands);
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    @Test
    void dropsSamplesWhileOthersAreInProgressOrNoneIsWanted() throws IOException {
        CompletableFuture<Boolean> isWanted = new CompletableFuture<>();
        SamplePrefetcher prefetcher = new SamplePrefetcher(engine.context(), dryRuns, isWanted::join);
        try {
            for (int i = 0; i < SamplePrefetcher.MAX_SAMPLES; i++) {
                assertTrue(prefetcher.offer(WRITE));
            }
            assertFalse(prefetcher.offer(WRITE));
        } finally {
            isWanted.complete(false);
        }
        Await.await("a sample ends", () -> prefetcher.offer(WRITE));
        assertEquals(0, prefetcher.commands());
    }

    @Seeded(runs = 1, longRuns = 20)
    void corruptSamplesAndWritesChangeNothing(long seed) {
        Random random = new Random(seed);
        SamplePrefetcher prefetcher = new SamplePrefetcher(engine.context(), dryRuns, () -> true);
        long offset = engine.offset();
        for (int i = 0; i < 2_000; i++) {
            ByteArrayOutputStream stream = new ByteArrayOutputStream();
            stream.writeBytes(RequestEncoder.encode("SELECT", "" + random.nextInt(20)));
            stream.writeBytes(WRITE);
            byte[] sample = stream.toByteArray();
            for (int changes = random.nextInt(3); changes > 0; changes--) {
                sample[random.nextInt(sample.length)] = (byte) "*$-019\r\nx".charAt(random.nextInt(9));
            }
            prefetcher.load(sample);
        }
        assertTrue(prefetcher.commands() > 0);
        assertEquals(offset, engine.offset());
        assertEquals(0, engine.keyspace().state().allKeys());
    }
}
