package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class BlockingSubmissionsTest {
    private final BlockingSubmissions submissions = new BlockingSubmissions();

    private void sample(int count, int sleeps, boolean hasLastReadEnded) {
        for (int i = 0; i < count; i++) {
            submissions.sample(sleeps, hasLastReadEnded);
        }
    }

    @Test
    void aFewLongSubmissionsSuffice() {
        sample(2, 16, true);
        assertFalse(submissions.prevail());
        sample(1, 16, true);
        assertTrue(submissions.prevail());
    }

    @Test
    void aFileWithSomeCompressedExtentsCounts() {
        sample(400, 1, true);
        sample(600, 0, false);
        assertTrue(submissions.prevail());
    }

    @Test
    void aFullQueueAFastDiskAndRareCoincidencesDoNotCount() {
        for (int second = 0; second < 1000; second++) {
            sample(500, second % 2 == 0 ? 100 : 0, second % 2 != 0);
            sample(50, 100, true);
            assertFalse(submissions.prevail());
        }
    }
}
