package io.cairn.bench.soak;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LedgerTest {
    private final Ledger ledger = new Ledger(2, 1);

    @Test
    void acceptsEitherOutcomeOfAWriteInDoubt() {
        int version = ledger.send(0);
        assertTrue(ledger.isCurrent(0, ledger.value(0, 0)));
        assertTrue(ledger.isCurrent(0, ledger.value(0, version)));
    }

    @Test
    void detectsTheLossOfAnAcknowledgedWrite() {
        int version = ledger.send(0);
        ledger.acknowledge(0, version);
        assertTrue(ledger.isCurrent(0, ledger.value(0, version)));
        assertFalse(ledger.isCurrent(0, ledger.value(0, 0)));
        assertFalse(ledger.isCurrent(0, null));
    }

    @Test
    void rejectsValuesThatWereNeverWrittenToTheKey() {
        byte[] corrupt = ledger.value(0, 0);
        corrupt[500] ^= 1;
        assertFalse(ledger.isCurrent(0, corrupt));
        assertFalse(ledger.isCurrent(0, ledger.value(1, 0)));
        assertFalse(ledger.isCurrent(0, ledger.value(0, 1)));
    }
}
