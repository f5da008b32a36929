package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.NumberedRows;
import java.nio.ByteBuffer;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/**
 * Races lock-free readers of {@link RowLog} and {@link RowIndex} with their writer. The structures are too large for one
 * instance per sample, so the samples of a JVM share them. Each actor has its own thread, so there is one writer.
 */
public final class RowCacheStress {
    private RowCacheStress() {}

    /** One row is updated in place, and moves to segments that are reused at once. */
    @JCStressTest
    @Outcome(id = "current", expect = Expect.ACCEPTABLE, desc = "The row is intact, and includes all finished writes.")
    @Outcome(id = "miss", expect = Expect.ACCEPTABLE, desc = "The reader noticed the change.")
    @Outcome(expect = Expect.FORBIDDEN, desc = "The row is torn or stale.")
    @State
    public static class UpdateAndReuse {
        private static volatile OneRow shared = new OneRow();

        @Actor
        public void writer() {
            if (shared.log.isExhausted()) {
                shared = new OneRow();
            }
            shared.write();
        }

        @Actor
        public void reader(L_Result result) {
            result.r1 = shared.read();
        }
    }

    private static final class OneRow {
        private static final byte[] KEY = {'k'};
        private static final int HASH = 0x12345678;

        private final RowLog log = new RowLog(2, segment(), segment());
        private final RowIndex.Table table = new RowIndex(new CacheMemory(4 << 20), RowIndex.SLOTS).table(HASH);
        private final int slot = table.bucket(HASH);
        private volatile long written;

        OneRow() {
            table.set(slot, HASH, log.append(0, HASH, 0, KEY, NumberedRows.row(0)));
        }

        private static ByteBuffer segment() {
            return ByteBuffer.allocateDirect(RowLog.SEGMENT_BYTES);
        }

        void write() {
            long number = written + 1;
            byte[] row = NumberedRows.row(number);
            if (number % 4 == 0) {
                log.nextSegment();
                log.add(log.releaseOldest());
                table.set(slot, HASH, log.append(0, HASH, 0, KEY, row));
            } else if (!log.replace(table.position(slot), KEY, row)) {
                throw new AssertionError("a shorter row does not fit");
            }
            written = number;
        }

        String read() {
            long min = written;
            byte[] row = log.read(table.position(slot, HASH), 0, HASH, 0, KEY, Integer.MAX_VALUE);
            if (row == RowLog.OTHER) {
                return "another key";
            }
            return row == RowLog.TORN ? "miss" : NumberedRows.judge(row, min);
        }
    }

    /** The index grows by splitting its tables. A key that it seems to lack may be reported as absent. */
    @JCStressTest
    @Outcome(id = "found", expect = Expect.ACCEPTABLE, desc = "The slot is in the table that the reader chose.")
    @Outcome(id = "moved", expect = Expect.ACCEPTABLE, desc = "The reader noticed the split.")
    @Outcome(expect = Expect.FORBIDDEN, desc = "A cached row seems to be absent.")
    @State
    public static class Split {
        private static volatile GrowingIndex shared = new GrowingIndex();

        @Actor
        public void writer() {
            if (shared.added == GrowingIndex.ENTRIES) {
                shared = new GrowingIndex();
            }
            shared.add();
        }

        @Actor
        public void reader(L_Result result) {
            result.r1 = shared.find();
        }
    }

    private static final class GrowingIndex {
        private static final int ENTRIES = RowIndex.SLOTS;

        private final RowIndex index = new RowIndex(new CacheMemory(4 << 20), 4L * RowIndex.SLOTS);
        private volatile int added;
        private int lookups; // reader only

        GrowingIndex() {
            add();
        }

        /** An odd factor spreads consecutive numbers evenly over the buckets, so none overflows. */
        private static int hash(int number) {
            return number * 0x9E3779B1;
        }

        void add() {
            int number = added + 1;
            int hash = hash(number);
            RowIndex.Table table = index.tableForInsert(hash);
            table.set(table.victim(hash), hash, 8L * number);
            added = number;
        }

        String find() {
            int number = 1 + Math.floorMod(lookups++, added);
            int hash = hash(number);
            RowIndex.Table table = index.table(hash);
            for (int slot = table.bucket(hash); slot < table.bucketEnd(hash); slot++) {
                if (table.position(slot, hash) == 8L * number) {
                    return "found";
                }
            }
            return index.isStillIn(table, hash) ? "absent" : "moved";
        }
    }
}
