package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Checks when pending output reaches {@code client-output-buffer-limit}. */
final class OutputLimitTest {
    @Test
    void aReplyThatFitsInTheFixedBufferOfRedisReachesNoLimit() {
        OutputLimit limit = OutputLimit.ofClass("normal", "normal 1 2 3");
        assertFalse(limit.isOver(16_384));
        assertFalse(limit.isOverSoftLimit(16_384));
        assertTrue(limit.isOver(16_385));
        assertTrue(limit.isOverSoftLimit(16_385));
    }
}
