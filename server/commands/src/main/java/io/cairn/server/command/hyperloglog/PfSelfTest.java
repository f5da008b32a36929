package io.cairn.server.command.hyperloglog;

import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.nio.ByteBuffer;

/**
 * PFSELFTEST: adds the same elements to a sparse and a dense sketch, and checks that the estimates are equal and
 * accurate.
 *
 * <p><i>Immutable.</i>
 */
final class PfSelfTest {
    private static final int ELEMENTS = 100_000;
    private static final int SPARSE_MAX_BYTES = 3000;

    /** Six times the standard error. */
    private static final double MAX_ERROR = 6 * 1.04 / Math.sqrt(Sketch.REGISTERS);

    private PfSelfTest() {}

    static Reply run() {
        Sketch sparse = Sketch.empty();
        Sketch dense = Sketch.empty();
        dense.makeDense();
        int checked = 1;
        for (int count = 1; count <= ELEMENTS; count++) {
            byte[] element = ByteBuffer.allocate(Integer.BYTES).putInt(count).array();
            sparse.add(element, SPARSE_MAX_BYTES);
            dense.add(element, SPARSE_MAX_BYTES);
            if (count == checked) {
                checked *= 10;
                check(count, Estimate.of(sparse.histogram()), Estimate.of(dense.histogram()));
            }
        }
        return Reply.OK;
    }

    private static void check(int count, long sparse, long dense) {
        if (sparse != dense || Math.abs(dense - count) > Math.ceil(MAX_ERROR * count)) {
            throw new CommandException("TESTFAILED " + count + " elements are counted as " + sparse + " (sparse) and "
                    + dense + " (dense)");
        }
    }
}
