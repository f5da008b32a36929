package io.cairn.server.cluster.moves;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SlotImports;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.ReadMode;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.WalIdentity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally deletes the keys of slots that this node does not own. The deletions are propagated as UNLINK, which
 * replicas of any implementation understand; a replica or a consumer of the change feed that kept a key would append to it if the slot returned.
 *
 * <p>The deletion continues after a restart or a failover. Unless a migration has handed the slots over to Cairn, the primary
 * first keeps a checkpoint in {@code replaced/}.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class KeyDeletion {
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);
    private static final int KEYS_PER_COMMAND = 500;
    private static final int BYTES_PER_COMMAND = 1 << 20;
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

    private final EngineContext context;
    private final CommittableBatch batch;
    /** The slots that the deletion in progress has found empty. Another search would scan their tombstones again. */
    private final BitSet emptied = new BitSet();

    // The state in which they were found empty. A slot can get new keys only after one of these has been replaced.
    private @Nullable SlotImports emptiedWith;
    private @Nullable WalIdentity emptiedIn;

    private int begun = -1; // The slot whose deletion is in progress.

    /** The last key visited. Seeking from the start of the slot each time would scan ever more tombstones. */
    private byte[] reached = new byte[0];

    /** Creates a deletion of keys that have moved to another shard, or whose import has failed. */
    public KeyDeletion(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
        batch.mode().streaming(true); // This node must not expire these keys.
    }

    /** Deletes keys for a few milliseconds. Returns whether keys remain. */
    public boolean run(BitSet slots) {
        BitSet left = remaining(slots);
        long since = Stopwatch.nanos();
        for (int slot = left.nextSetBit(0); slot >= 0; slot = left.nextSetBit(slot + 1)) {
            do {
                if (Stopwatch.nanos() - since > TIME_SLICE_NANOS) {
                    return true;
                }
            } while (deleteSome(slot) && count(slot) > 0);
            if ((count(slot) > 0 && !mayDelete()) || hasKeys(slot)) {
                return true;
            }
            emptied.set(slot);
        }
        emptied.andNot(slots);
        return false;
    }

    @SuppressWarnings("ReferenceEquality") // Equal states can have had other ones in between.
    private BitSet remaining(BitSet slots) {
        AppliedState state = context.keyspace().state();
        SlotImports imports = state.imports();
        WalIdentity identity = state.identity();
        if (imports != emptiedWith || identity != emptiedIn) {
            emptied.clear();
            emptiedWith = imports;
            emptiedIn = identity;
        }
        BitSet left = new BitSet();
        slots.stream().filter(slot -> !emptied.get(slot) || count(slot) > 0).forEach(left::set);
        BitSet inUse = context.keyspace().search(ReadMode.DISK).inUse(left);
        left.andNot(inUse);
        emptied.or(left);
        return inUse;
    }

    private boolean mayDelete() {
        return context.deletesByItself() && context.failure() == null;
    }

    private long count(int slot) {
        return context.keyspace().state().keysOf(slot);
    }

    private boolean hasKeys(int slot) {
        BitSet only = new BitSet();
        only.set(slot);
        return !context.keyspace().search(ReadMode.DISK).withKeys(only).isEmpty();
    }

    /** Deletes some keys that no other batch has locked. Returns false if there were none. */
    private boolean deleteSome(int slot) {
        context.admission().await(Writer.BACKGROUND);
        batch.begin();
        try {
            List<byte[]> keys = mayDelete() ? next(slot) : List.of();
            if (keys.isEmpty()) {
                return false;
            }
            keys.forEach(key -> batch.set(0, key, null));
            List<byte[]> command = new ArrayList<>(List.of(UNLINK));
            command.addAll(keys);
            batch.passOn(0, command.toArray(byte[][]::new));
            batch.endUnit();
            batch.commit();
            return true;
        } finally {
            batch.abandon();
        }
    }

    /** Locks the next keys of a slot. */
    private List<byte[]> next(int slot) {
        List<byte[]> keys = new ArrayList<>();
        int bytes = 0;
        try (KeyWalk walk = KeyWalk.ofSlot(batch, slot)) {
            if (slot == begun) {
                walk.seekAfter(reached);
            }
            if (slot != begun || !walk.valid()) {
                walk.seekToFirst();
            }
            for (; walk.valid() && keys.size() < KEYS_PER_COMMAND && bytes < BYTES_PER_COMMAND; walk.next()) {
                reached = walk.key();
                if (batch.tryLock(0, reached)) {
                    keys.add(reached);
                    bytes += reached.length;
                }
            }
        }
        begun = slot;
        return keys;
    }
}
