package io.cairn.server.command.keys;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.CommandException;
import org.junit.jupiter.api.Test;

/** Tests the limit of the buffer for a group's pending entries. */
final class PendingEntriesTest {
    @Test
    void refusesAGroupThatExceedsTheHeap() {
        CommandException refusal = assertThrows(CommandException.class, () -> new PendingEntries().begin(1L << 34));
        assertTrue(String.valueOf(refusal.getMessage()).contains("memory-budget"), refusal::toString);
    }
}
