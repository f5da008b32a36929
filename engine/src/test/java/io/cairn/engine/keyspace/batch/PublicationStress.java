package io.cairn.engine.keyspace.batch;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.NumberedRows;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.util.Objects;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/**
 * Races lock-free reads with commits that give two keys the same number. A client that has seen one key of a commit
 * must see the other, and by then the watchers of the keys have been notified.
 *
 * <p>A keyspace is too large for one instance per sample, so the samples of a JVM share it. Each actor has its own
 * thread and its own batch.
 */
@JCStressTest
@Outcome(id = "same commit", expect = Expect.ACCEPTABLE, desc = "No commit came between the reads.")
@Outcome(id = "later commit", expect = Expect.ACCEPTABLE, desc = "A commit came between the reads.")
@Outcome(expect = Expect.FORBIDDEN, desc = "A commit is visible in part, or before its notifications.")
@State
public class PublicationStress {
    private static final byte[][] KEYS = {{'a'}, {'b'}};
    private static final byte[] EFFECT = {'x'};
    private static final EngineContext CONTEXT = new EngineContext(Clock.SYSTEM);
    private static final CommittableBatch WRITER = new CommittableBatch(CONTEXT, true);
    private static final CommittableBatch READER = new CommittableBatch(CONTEXT, true);

    private static long written; // writer only
    private static int reads; // reader only
    private static volatile long notified;

    static {
        AppliedState empty = AppliedState.empty(WalIdentity.of("a".repeat(40)), 1, 0, -1);
        CONTEXT.keyspace(new Keyspace(new MemoryRowStore(), null, empty));
        Watches.Watcher watcher = () -> notified = written;
        CONTEXT.watches().add(0, KEYS[0], watcher);
        write();
    }

    @Actor
    public void writer() {
        write();
    }

    @Actor
    public void reader(L_Result result) {
        int first = reads++ & 1;
        long earlier = read(KEYS[first]);
        long later = read(KEYS[1 - first]);
        if (later < earlier) {
            result.r1 = "partial commit";
        } else if (notified < earlier) {
            result.r1 = "late notification";
        } else {
            result.r1 = later == earlier ? "same commit" : "later commit";
        }
    }

    private static void write() {
        byte[] row = MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, NumberedRows.row(++written));
        WRITER.begin();
        WRITER.beginUnit(true);
        for (byte[] key : KEYS) {
            if (!WRITER.tryLock(0, key)) {
                throw new AssertionError("a reader holds a stripe");
            }
            WRITER.set(0, key, row.clone());
        }
        WRITER.effect(0, EFFECT);
        WRITER.endUnit();
        WRITER.commit();
    }

    private static long read(byte[] key) {
        READER.begin();
        long number = MetaRow.payloadLong(Objects.requireNonNull(READER.read(0, key)), 0);
        READER.commit();
        return number;
    }
}
