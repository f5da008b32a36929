package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.testing.interleaving.ModelCheck;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jetbrains.lincheck.datastructures.Operation;
import org.junit.jupiter.api.Test;

/** Checks that readers without a lock see all of a commit or none, while two commits overlap. */
class PublicationsInterleavingTest {
    @Test
    void aReaderNeverSeesPartOfACommit() {
        new ModelCheck(2, 1, 2, 200).assertInvariants(Commits.class);
    }

    /**
     * One batch writes two keys, of which the first is read from the memtable and the second from the row cache. The
     * reader's own thread first commits another batch, which may end while the first one is publishing.
     */
    public static final class Commits {
        private static final int WRITER = 1;
        private static final int OTHER_WRITER = 2;
        private static final int READER = 3;

        private final Publications publications = new Publications();
        private final Stripes stripes = new Stripes();
        private final AtomicIntegerArray rows = new AtomicIntegerArray(3);

        @Operation(nonParallelGroup = "writer")
        public void commitTwoKeys() {
            commit(WRITER, 0, 1);
        }

        @Operation(nonParallelGroup = "reader")
        public void readBothAfterAnotherCommit() {
            commit(OTHER_WRITER, 2);
            int first = read(0);
            assertTrue(read(1) >= first);
        }

        private void commit(int owner, int... keys) {
            for (int key : keys) {
                assertTrue(stripes.tryTake(key, owner));
            }
            publications.begin(owner);
            for (int key : keys) {
                rows.incrementAndGet(key);
            }
            publications.end(owner);
            for (int key : keys) {
                stripes.release(key);
            }
        }

        private int read(int key) {
            publications.await(stripes, key, READER);
            return rows.get(key);
        }
    }
}
