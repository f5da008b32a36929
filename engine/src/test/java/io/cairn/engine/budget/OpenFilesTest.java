package io.cairn.engine.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class OpenFilesTest {
    @Test
    void aLowLimitReservesNoDescriptorsForDirectReads() {
        assertEquals(160, new OpenFiles(1024).total());
    }

    @Test
    void aHighLimitReservesDescriptorsForDirectReads() {
        assertEquals(3 * 1536 + 768, new OpenFiles(24_576).total());
    }
}
