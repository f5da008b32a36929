package io.cairn.engine.rows;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class BatchRowsTest {
    @Test
    void refusesMoreThanFitsBeforeAnythingIsLogged() {
        BatchRows batch = new BatchRows(1 << 20, false);
        batch.put(Family.ROWS, bytes("a"), new byte[600_000]);
        StorageException refused =
                assertThrows(StorageException.class, () -> batch.put(Family.ROWS, bytes("b"), new byte[600_000]));
        assertEquals(
                "ERR write batch too large: the rows of one commit would have more than 1 MB", refused.getMessage());
        assertEquals(0, batch.size());
        batch.put(Family.ROWS, bytes("c"), new byte[1_000_000]);
        // What is logged must be followed by its applied state.
        batch.put(Family.SYSTEM, bytes("applied"), new byte[60_000]);
        assertEquals(2, batch.size());
    }
}
