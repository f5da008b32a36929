package io.cairn.server.cluster.group;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.group.PrimaryPortRule.State;
import org.junit.jupiter.api.Test;

class PrimaryPortRuleTest {
    private static final long ELECTION_MILLIS = 10_000;

    private final PrimaryPortRule rule = new PrimaryPortRule();
    private long nowMillis;

    private boolean isOpenAfter(long millis, State state) {
        nowMillis += millis;
        return rule.update(state, nowMillis, ELECTION_MILLIS);
    }

    @Test
    void staysOpenForAsLongAsAnElectionTakes() {
        assertTrue(isOpenAfter(0, State.CONNECTED));
        assertTrue(isOpenAfter(ELECTION_MILLIS, State.WAITING));
        assertTrue(isOpenAfter(ELECTION_MILLIS - 1, State.WAITING));
        assertFalse(isOpenAfter(1, State.WAITING));
        assertTrue(isOpenAfter(1, State.CONNECTED));
    }

    @Test
    void opensAfterAStartOnceTheNodeHasAMajority() {
        assertFalse(isOpenAfter(0, State.OUTSIDE));
        assertFalse(isOpenAfter(1, State.MINORITY));
        assertTrue(isOpenAfter(ELECTION_MILLIS, State.WAITING));
        assertFalse(isOpenAfter(1, State.OUTSIDE));
    }

    @Test
    void closesInAMinorityThatPersists() {
        assertTrue(isOpenAfter(0, State.CONNECTED));
        assertTrue(isOpenAfter(ELECTION_MILLIS, State.MINORITY));
        assertFalse(isOpenAfter(PrimaryPortRule.MINORITY_MILLIS, State.MINORITY));
    }
}
