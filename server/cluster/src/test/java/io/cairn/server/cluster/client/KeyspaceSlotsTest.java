package io.cairn.server.cluster.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyspaceSlotsTest {
    private static final int KEYS = 2000;
    private static final SimpleCommands COMMANDS = new SimpleCommands();

    @TempDir
    private Path directory;

    private Engine open() throws IOException {
        return Engine.open(EngineOptions.defaults(directory).inMemory(true).inSlots(), COMMANDS);
    }

    private static void set(CommittableBatch batch, String key) {
        COMMANDS.run(batch, System.currentTimeMillis(), 0, "SET", key, "v");
    }

    private static BitSet slotOf(String key) {
        BitSet slots = new BitSet();
        slots.set(KeySlot.of(key.getBytes(US_ASCII)));
        return slots;
    }

    /** The log says the same as the rows. */
    @Test
    void dropsSlotsKeyByKeySoThatWalReplayAgrees() throws Exception {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            set(batch, "other");
            for (int i = 0; i < KEYS; i++) {
                set(batch, "{a}" + i);
            }
            batch.commit();
            KeyspaceSlots slots = new KeyspaceSlots(engine.context());
            while (slots.drop(slotOf("{a}"))) {
                // some after others
            }
            assertEquals(1, engine.keyspace().state().keys(0));
            assertFalse(slots.drop(slotOf("{a}")));
        }
        try (Engine engine = open()) {
            assertEquals(1, engine.keyspace().state().keys(0));
        }
    }

    private static void lose(CommittableBatch batch, String key) {
        batch.exclusively(System.currentTimeMillis(), () -> batch.whole().lose(slotOf(key)));
    }

    /** It comes back for the key. */
    @Test
    void skipsAKeyThatIsInUse() throws Exception {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            set(batch, "{a}1");
            set(batch, "{a}2");
            lose(batch, "{a}");
            batch.begin(System.currentTimeMillis());
            assertTrue(batch.tryLock(0, "{a}1".getBytes(US_ASCII)));
            KeyspaceSlots slots = new KeyspaceSlots(engine.context());
            assertTrue(slots.drop(slotOf("{a}")));
            assertEquals(1, engine.keyspace().state().keys(0));
            batch.commit();
            assertFalse(slots.drop(slotOf("{a}")));
            assertEquals(0, engine.keyspace().state().keys(0));
        }
    }

    /** Clients see nothing of the keys, and the next process goes on, or a replica that runs the same log. */
    @Test
    void resumesDroppingAfterARestart() throws Exception {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            set(batch, "{a}1");
            lose(batch, "{a}");
        }
        try (Engine engine = open()) {
            assertEquals(0, engine.keyspace().state().seenKeys(0));
            assertEquals(1, engine.keyspace().state().keys(0));
            KeyspaceSlots slots = new KeyspaceSlots(engine.context());
            assertEquals(slotOf("{a}"), slots.lost());
            assertFalse(slots.drop(slots.lost()));
            assertEquals(0, engine.keyspace().state().keys(0));
            assertEquals(new BitSet(), slots.lost());
        }
    }

    /** Changes of role wait for this, and a script may never end. */
    @Test
    void dropsKeysDuringALongScript() throws Exception {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            set(batch, "key");
            batch.commit();
            CountDownLatch begun = new CountDownLatch(1);
            Thread script = new Thread(
                    () -> {
                        CommittableBatch lasting = new CommittableBatch(engine.context(), true);
                        lasting.begin(System.currentTimeMillis());
                        begun.countDown();
                        while (!engine.context().isPreempted()) {
                            Thread.onSpinWait();
                        }
                        lasting.commit();
                    },
                    "script");
            script.setDaemon(true);
            script.start();
            begun.await(180, TimeUnit.SECONDS);
            BitSet all = new BitSet();
            all.set(0, KeySlot.COUNT);
            assertFalse(new KeyspaceSlots(engine.context()).drop(all));
            assertEquals(0, engine.keyspace().state().keys(0));
            script.join();
        }
    }
}
