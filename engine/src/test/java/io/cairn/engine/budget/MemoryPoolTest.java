package io.cairn.engine.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.PoolMember.Kind;
import io.cairn.platform.time.Stopwatch;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** How the pool moves memory between its members. {@link ClaimTest} has the sizes that it aims at. */
class MemoryPoolTest {
    private static final long BYTES = 3200;

    private final MemoryPool pool = new MemoryPool(BYTES);
    private long nowNanos = Stopwatch.nanos();

    /** Takes all of its share at once, and checks that the pool has room for that. */
    private final class Greedy implements PoolMember {
        Claim claim;
        boolean canShrink = true;
        long bytes;

        Greedy(Kind kind, Claim claim) {
            this.claim = claim;
            pool.join(kind, this);
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public Claim claim() {
            return claim;
        }

        @Override
        public void resize(long next) {
            assertTrue(next <= bytes || next - bytes <= pool.freeBytes(), "the pool would be exceeded");
            bytes = canShrink ? next : Math.max(bytes, next);
        }
    }

    private void divideAfter(long nanos) {
        nowNanos += nanos;
        pool.divide(nowNanos);
    }

    @Test
    void theRowCacheGetsWhatNoOtherMemberClaims() {
        Greedy rows = new Greedy(Kind.ROW_CACHE, new Claim(400, 500, 0));
        Greedy blocks = new Greedy(Kind.BLOCK_CACHE, new Claim(100, 200, 0));
        assertEquals(200, blocks.bytes);
        assertEquals(3000, rows.bytes);
    }

    @Test
    void cachesFollowAShiftAtOnce() {
        Greedy rows = new Greedy(Kind.ROW_CACHE, new Claim(400, BYTES, 1e6));
        Greedy blocks = new Greedy(Kind.BLOCK_CACHE, new Claim(100, 1600, 0));
        assertEquals(100, blocks.bytes);
        blocks.claim = new Claim(100, 1600, 1e9);
        divideAfter(0);
        assertEquals(1600, blocks.bytes);
        assertEquals(1600, rows.bytes);
    }

    @Test
    void aSummaryFollowsOnlyALastingShift() {
        Greedy rows = new Greedy(Kind.ROW_CACHE, new Claim(400, BYTES, 0));
        Greedy heads = new Greedy(Kind.HEAD_TABLE, new Claim(0, 2000, 999));
        assertEquals(2000, heads.bytes, "its first share needs no waiting");

        for (int burst = 0; burst < 3; burst++) {
            rows.claim = new Claim(400, BYTES, 2999);
            divideAfter(1);
            divideAfter(Share.LASTING_NANOS - 1);
            rows.claim = new Claim(400, BYTES, 0);
            divideAfter(1);
            assertEquals(2000, heads.bytes);
        }

        rows.claim = new Claim(400, BYTES, 2999);
        divideAfter(1);
        divideAfter(Share.LASTING_NANOS);
        assertEquals(700, heads.bytes);
        assertEquals(2500, rows.bytes);

        rows.claim = new Claim(400, BYTES, 2800);
        divideAfter(1);
        divideAfter(10 * Share.LASTING_NANOS);
        assertEquals(700, heads.bytes, "the shift is negligible");
    }

    @Test
    void aLeaseTakesFromASummaryOnlyWhatTheCachesCannotYield() {
        Greedy rows = new Greedy(Kind.ROW_CACHE, new Claim(400, BYTES, 999));
        Greedy heads = new Greedy(Kind.HEAD_TABLE, new Claim(0, 2000, 999));
        pool.lease(1400);
        assertEquals(400, rows.bytes);
        assertEquals(1400, heads.bytes);
        pool.lease(1000);
        assertEquals(400, heads.bytes);
        assertEquals(0, pool.freeBytes());
    }

    @Seeded(runs = 5, longRuns = 200)
    void noMemberGrowsBeforeOthersHaveFreedTheMemory(long seed) {
        Random random = new Random(seed);
        AtomicLong leased = new AtomicLong();
        pool.count(leased::get);
        List<Greedy> members = new ArrayList<>();
        for (int i = 0; i < 2 * Kind.values().length; i++) {
            members.add(new Greedy(Kind.values()[i / 2], Claim.exactly(0)));
        }
        for (int step = 0; step < 1000; step++) {
            Greedy member = members.get(random.nextInt(members.size()));
            member.claim =
                    new Claim(random.nextInt(600), random.nextLong(BYTES), random.nextInt(1 << random.nextInt(20)));
            member.canShrink = random.nextInt(10) > 0;
            leased.set(random.nextInt(10) == 0 ? random.nextLong(BYTES) : leased.get());
            divideAfter(random.nextLong(Share.LASTING_NANOS));
            assertTrue(pool.freeBytes() >= 0 || members.stream().anyMatch(each -> !each.canShrink));
        }
    }
}
