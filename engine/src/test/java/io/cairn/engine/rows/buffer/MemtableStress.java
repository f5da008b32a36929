package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NumberedRows;
import io.cairn.engine.rows.RowHash;
import java.nio.ByteBuffer;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/**
 * Races a lock-free reader of a {@link Table} with its writer, which updates a row in place, inserts rows, grows the
 * index, seals the {@link Records}, and retires them so that the next table reuses their memory.
 *
 * <p>A table is too large for one instance per sample, so the samples of a JVM share it. Each actor has its own thread,
 * so there is one writer.
 */
@JCStressTest
@Outcome(id = "current", expect = Expect.ACCEPTABLE, desc = "The rows are intact, and include all finished writes.")
@Outcome(id = "retired", expect = Expect.ACCEPTABLE, desc = "The reader noticed that the records are retired.")
@Outcome(expect = Expect.FORBIDDEN, desc = "A row is torn, stale or missing.")
@State
public class MemtableStress {
    private static final int WRITES_PER_TABLE = 1000;
    private static final long UPDATED_KEY = -1;

    private static volatile Memtable shared = new Memtable(0);

    @Actor
    public void writer() {
        Memtable memtable = shared;
        long number = memtable.written + 1;
        if (number % WRITES_PER_TABLE == 0) {
            shared = new Memtable(number);
            memtable.records.retire();
        } else {
            memtable.write(number);
        }
    }

    @Actor
    public void reader(L_Result result) {
        result.r1 = shared.read();
    }

    private static final class Memtable {
        private final Records records = new Records(Chunks.BYTES);
        private final Table table = new Table(Family.ROWS, records, 0);
        private volatile long written;

        Memtable(long first) {
            write(first);
        }

        void write(long number) {
            put(number, number);
            put(UPDATED_KEY, number);
            table.publish();
            if (number % 16 == 0) {
                records.seal(); // the next update has to append a record
            }
            written = number;
        }

        String read() {
            long min = written;
            byte[] inserting = find(min + 1); // only the table orders this read after the write
            if (inserting != null && !NumberedRows.judge(inserting, min + 1).equals("current")) {
                return "incomplete insertion";
            }
            String inserted = judge(find(min), min);
            return inserted.equals("current") ? judge(find(UPDATED_KEY), min) : inserted;
        }

        private String judge(byte[] row, long min) {
            if (row != null) {
                return NumberedRows.judge(row, min);
            }
            return this == shared ? "missing" : "retired";
        }

        private void put(long keyNumber, long number) {
            byte[] key = key(keyNumber);
            table.put(RowHash.of(0, key), 0, key, NumberedRows.row(number), false);
        }

        private byte[] find(long keyNumber) {
            byte[] key = key(keyNumber);
            return table.find(RowHash.of(0, key), 0, key);
        }

        private static byte[] key(long number) {
            return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
        }
    }
}
