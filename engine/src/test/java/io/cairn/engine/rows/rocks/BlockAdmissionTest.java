package io.cairn.engine.rows.rocks;

import static io.cairn.engine.types.Workbench.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BlockAdmissionTest {
    private static long admitted(int step) {
        BlockAdmission admission = new BlockAdmission();
        return IntStream.range(0, 96)
                .filter(i -> admission.admits(bytes("key:" + (1_000_000 + i * step))))
                .count();
    }

    @Test
    void admitsTheBlocksOfConsecutiveKeys() {
        assertEquals(96, admitted(1));
    }

    @Test
    void admitsOnlyASampleOfScatteredKeys() {
        assertEquals(6, admitted(1234));
    }
}
