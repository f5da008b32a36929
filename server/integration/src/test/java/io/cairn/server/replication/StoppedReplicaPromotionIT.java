package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A promotion applies the rest of a stopped replica's WAL exactly as the applier would have. */
final class StoppedReplicaPromotionIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void keepsKeysAndFieldsWhoseTtlWasRemovedBeforeItPassed(String engine) throws IOException {
        Node primary = testbed.add(Program.IN_PROCESS).start();
        Node replica = testbed.add(Program.IN_PROCESS, "--engine", engine).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        replica.stop();

        // No time passes within a script, but the TTLs have passed when the replica receives them.
        primary.text("EVAL", """
                redis.call('SET', 'order', 'paid', 'PX', 1)
                redis.call('PERSIST', 'order')
                redis.call('HSETEX', 'cart', 'PX', 1, 'FIELDS', 1, 'item', 'rope')
                return redis.call('HPERSIST', 'cart', 'FIELDS', 1, 'item')""", 0);
        long end = Long.parseLong(primary.field("master_repl_offset"));
        long passedMillis = System.currentTimeMillis() + 2;
        Await.await("the end of the TTLs", () -> System.currentTimeMillis() > passedMillis);
        replica.observe(step -> {
            if (step == Step.BEFORE_APPLY || step == Step.BEFORE_IMMEDIATE_APPLY) {
                throw new IllegalStateException("a failure of the applier, for the test");
            }
        });
        replica.startAsReplicaOf(primary);
        replica.awaitInfo("a failure of the applier");
        Await.await("the WAL", () -> Long.parseLong(replica.field("slave_read_repl_offset")) >= end);

        replica.promote();

        assertEquals("paid", replica.reply("GET", "order"));
        assertEquals("rope", replica.reply("HGET", "cart", "item"));
    }
}
