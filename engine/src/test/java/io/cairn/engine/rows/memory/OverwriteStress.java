package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.NumberedRows;
import java.util.Objects;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/** Races a reader of a {@link RowNode} with a writer that overwrites its buffer with a shorter and a longer row. */
@JCStressTest
@Outcome(id = "current", expect = Expect.ACCEPTABLE, desc = "The row is intact, and includes all finished writes.")
@Outcome(expect = Expect.FORBIDDEN, desc = "The row is torn or stale.")
@State
public class OverwriteStress {
    private static final byte[][] ROWS = {NumberedRows.row(0), NumberedRows.row(3), NumberedRows.row(4)};

    private final RowNode node = new RowNode(0, new byte[0], ROWS[0]);
    private volatile long written;

    @Actor
    public void writer() {
        node.set(ROWS[1]);
        written = 3;
        node.set(ROWS[2]);
        written = 4;
    }

    @Actor
    public void reader(L_Result result) {
        long min = written;
        result.r1 = NumberedRows.judge(Objects.requireNonNull(node.row()), min);
    }
}
