package io.cairn.server.cluster.moves;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.stream.Stream;

/**
 * Finishes an import in the keyspace: deletes the keys of slots that this node did not get, then records the end of the
 * migration in the WAL. It uses commands that replicas of any implementation understand.
 *
 * <p>A node that finds the record of an import without its connection keeps the keys of the slots that it owns, and
 * deletes the others. Only Cairn and Valkey 9 replicas hide the incoming keys until their primary owns the slots.
 *
 * <p><i>Confined to the import thread.</i>
 */
final class ImportEnd {
    private static final int ITERATIONS = 6; // About 50 ms.

    private final EngineContext context;
    private final CommittableBatch batch;
    private final KeyDeletion deletion;

    ImportEnd(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
        this.deletion = new KeyDeletion(context);
    }

    /** Deletes some keys of these slots. Returns whether none remain. */
    boolean delete(BitSet slots) {
        for (int i = 0; i < ITERATIONS; i++) {
            if (!deletion.run(slots)) {
                return true;
            }
        }
        return false;
    }

    /** Records the end of a migration. Returns false if this node may not write that now. */
    boolean finish(String name, boolean hasSucceeded) {
        boolean[] isSaid = new boolean[1];
        batch.exclusively(() -> {
            if (context.deletesByItself()) {
                batch.whole().imported(name);
                batch.logOutOfBand(words(
                        "CLUSTER",
                        "SYNCSLOTS",
                        "FINISH",
                        "STATE",
                        hasSucceeded ? "SUCCESS" : "FAILED",
                        "NAME",
                        name,
                        "MESSAGE",
                        ""));
                isSaid[0] = true;
            }
        });
        return isSaid[0];
    }

    private static byte[][] words(String... words) {
        return Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
    }
}
