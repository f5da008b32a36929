package io.cairn.server.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests failover by real Sentinels from a primary that is killed or suspended under write load. No write that both
 * replicas acknowledged is lost, and no Cairn node needs a full resync: a returning node discards the writes that only
 * it has and resumes from there. Redis needs a full resync in that case.
 *
 * <p>{@code -Dcairn.rounds=N} runs N rounds, alternating with failovers of three Redis nodes so that both see the same
 * machine load. The test then logs how long clients had no writable primary.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
class SentinelIT {
    private static final Logger LOG = LoggerFactory.getLogger(SentinelIT.class);
    private static final int ROUNDS = Integer.getInteger("cairn.rounds", 2);

    private static final List<Boolean> CAIRNS = List.of(false, false, false);
    private static final List<Boolean> MIXED = List.of(false, true, false);
    private static final List<Boolean> REDISES = List.of(true, true, true);

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreSound() throws IOException {
        Soundness.requireAll(path);
    }

    @Test
    void threeCairns() throws Exception {
        run(CAIRNS);
    }

    @Test
    void withARealRedisAmongThem() throws Exception {
        run(MIXED);
    }

    private void run(List<Boolean> redis) throws Exception {
        List<List<Boolean>> kinds = new ArrayList<>(List.of(redis));
        if (System.getProperty("cairn.rounds") != null) {
            kinds.add(REDISES);
        }
        List<Drill> drills = new ArrayList<>();
        try {
            for (List<Boolean> kind : kinds) {
                drills.add(new Drill(Files.createDirectory(path.resolve("trio-" + drills.size())), kind));
            }
            for (int round = 0; round < ROUNDS; round++) {
                for (Drill drill : drills) {
                    drill.failOver(round % 2 == 0);
                }
            }
            drills.get(0).finish(); // where Sentinels try twice, three real ones may keep what a deposed primary took
            for (Drill drill : drills) {
                LOG.info("{}", drill.result());
            }
        } finally {
            for (Drill drill : drills) {
                drill.close();
            }
        }
    }
}
