package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.TestClock;
import io.cairn.server.cluster.login.BusRefusal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests for how long and how many refused peers are reported. */
class RefusedPeersTest {
    @Test
    void reportsAFewPeersUntilTheyStopTrying() {
        TestClock clock = TestClock.stopped(0);
        RefusedPeers refused = new RefusedPeers(clock);
        for (int port = 0; port < 100; port++) {
            refused.add("127.0.0.1:" + port, BusRefusal.NO_LOGIN, false);
        }
        assertEquals(RefusedPeers.MAX_PEERS, refused.current().size());
        assertEquals(100, refused.total());
        clock.advance(RefusedPeers.REPORT_MILLIS - 1);
        refused.add("127.0.0.1:0", BusRefusal.WRONG_PASSWORD, true);
        clock.advance(1);
        assertEquals(List.of("127.0.0.1:0 (wrong_password)"), refused.current());
    }
}
