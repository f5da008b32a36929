package io.cairn.engine.maintenance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.lock.KeyspaceLock;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpirerTest {
    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final TestClock engineClock = TestClock.following(clock::get);
    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    private Engine open(boolean memory) throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).withClock(engineClock);
        return Engine.open(memory ? options.inMemory(false) : options, commands);
    }

    private void set(CommittableBatch batch, String key, long livesMillis) {
        String due = Long.toString(clock.get() + livesMillis);
        commands.run(batch, clock.get(), 0, "SET", key, "v", "PXAT", due);
    }

    /** A janitor that comes to delete one key where ten are written: the keyspace must not grow without end. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writersExpireKeysWhenTheJanitorFallsBehind(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            Expirer expirer = new Expirer(engine.context());
            CommittableBatch batch = new CommittableBatch(engine.context(), false);
            AppliedState state = engine.keyspace().state();
            int perMilli = 50;
            long most = 0;
            for (int milli = 0; milli < 3000; milli++) {
                clock.incrementAndGet();
                if (expirer.isBehind()) {
                    batch.begin(clock.get());
                    expirer.help(batch);
                    batch.commit();
                }
                for (int i = 0; i < perMilli; i++) {
                    set(batch, milli + ":" + i, 100);
                }
                batch.commit();
                if (milli % 25 == 0) {
                    expirer.runOnce();
                }
                most = Math.max(most, state.keys(0));
            }
            assertTrue(most < 1000L * perMilli, "keys " + most + ", alive " + 100 * perMilli);
            clock.addAndGet(1000);
            while (expirer.runOnce()) {
                assertTrue(state.keys(0) > 0);
            }
            assertEquals(0, state.keys(0));
            assertEquals(3000L * perMilli, engine.context().expiredKeys());
            assertFalse(expirer.isBehind());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void keysDoNotWaitForTheFieldsOfALargeHash(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            Expirer expirer = new Expirer(engine.context());
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            byte[] large = "large".getBytes(US_ASCII);
            batch.begin(clock.get());
            assertTrue(batch.tryLock(0, large));
            HashEdit hash = Hashes.edit(batch, 0, large, null);
            hash.put("stays".getBytes(US_ASCII), large);
            for (int i = 0; i < 60_000; i++) {
                byte[] field = ("field" + i).getBytes(US_ASCII);
                hash.put(field, large);
                hash.expiry(field, clock.get() + 1);
            }
            hash.store();
            batch.commit();
            clock.addAndGet(10);
            assertTrue(expirer.runOnce());
            assertTrue(expirer.expiredFields() > 0);
            set(batch, "key", 1);
            batch.commit();
            clock.addAndGet(10);
            assertTrue(expirer.runOnce());
            assertEquals(1, engine.context().expiredKeys());
            assertTrue(expirer.expiredFields() < 60_000);
            while (expirer.runOnce()) {
                // one piece after another
            }
            assertEquals(60_000, expirer.expiredFields());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesWhenWallClockIsSetBackDuringPass(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            Expirer expirer = new Expirer(engine.context());
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            AppliedState state = engine.keyspace().state();
            int sessions = 20_000; // more than one scan of the index returns
            for (int i = 0; i < sessions; i++) {
                set(batch, "session" + i, 60_000);
            }
            batch.commit();
            engineClock.stepWall(3_600_000);
            assertTrue(expirer.runOnce());
            engineClock.stepWall(-3_600_000);
            long survivors = state.keys(0);
            set(batch, "lock", 100);
            batch.commit();
            clock.addAndGet(200);

            runUntilIdle(expirer);
            assertEquals(survivors, state.keys(0));
            assertEquals(sessions - survivors + 1, expirer.expiredKeys());

            clock.addAndGet(60_000);
            runUntilIdle(expirer);
            assertEquals(0, state.keys(0));
        }
    }

    /** Runs the current pass to its end, and then another one. */
    private static void runUntilIdle(Expirer expirer) {
        for (int pass = 0; pass < 2; pass++) {
            for (int rounds = 0; expirer.runOnce(); rounds++) {
                assertTrue(rounds < 1000, "the pass does not end");
            }
        }
    }

    /** No batch that wants other keys waits for the one that another has. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leavesKeysThatAreInUseForLater(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            Expirer expirer = new Expirer(engine.context());
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            set(batch, "used", 1);
            set(batch, "free", 1);
            batch.commit();
            clock.addAndGet(10);
            batch.begin(clock.get());
            assertTrue(batch.tryLock(0, "used".getBytes(US_ASCII)));
            expirer.runOnce();
            assertEquals(1, engine.keyspace().state().keys(0));
            batch.commit();
            expirer.runOnce();
            assertEquals(0, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void deletingAllExpiredKeysCanBeRepeatedWithoutLimit() throws IOException {
        try (Engine engine = open(true)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            Expirer expirer = new Expirer(engine.context());
            for (int i = 0; i < 2 * KeyspaceLock.OWNERS_MAX; i++) {
                set(batch, "key", 10);
                batch.commit();
                clock.addAndGet(20);
                assertTrue(expirer.deleteAll(Await.PATIENCE_MILLIS));
                assertEquals(0, engine.keyspace().state().keys(0));
            }
        }
    }
}
