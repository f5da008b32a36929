package io.cairn.engine.budget;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.platform.time.Stopwatch;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The division of the memory pool, as a table. Each claim is its minimum, its maximum and its saved reads. */
class ClaimTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                           | pool | blocks     | key filter | row cache    | head table | shares
            everything fits                  | 1000 | 20 100 0   | 10 20 0    | 30 200 0     | 0 80 0     | 100 20 200 80
            idle members share equally       | 220  | 20 100 0   | 10 20 0    | 30 200 0     | 0 80 0     | 70 20 80 50
            only cached reads                | 240  | 20 100 0   | 10 20 0    | 30 240 1e6   | 0 80 0     | 20 10 210 0
            only cold overwrites             | 240  | 20 100 0   | 10 20 0    | 30 240 0     | 0 900 1e6  | 20 10 30 180
            a complete table leaves the rest | 240  | 20 20 0    | 10 10 0    | 30 240 100   | 0 80 1e6   | 20 10 130 80
            shares follow the saved reads    | 240  | 20 100 999 | 10 10 0    | 30 240 2999  | 0 900 1999 | 50 10 120 60
            new keys give the filter room    | 240  | 20 100 0   | 10 20 1e6  | 30 240 1e6   | 0 0 0      | 20 20 200 0
            a fixed size stays fixed         | 240  | 90 90 0    | 10 10 0    | 30 240 1e9   | 0 80 0     | 90 10 140 0
            minimums are granted in order    | 45   | 20 100 0   | 10 20 0    | 30 240 1e6   | 5 80 1e6   | 20 10 15 0
            leases exceed the pool           | -10  | 20 100 5   | 10 20 5    | 30 240 5     | 0 80 5     | 0 0 0 0
            """)
    void divides(String name, long pool, String blocks, String filter, String rows, String heads, String shares) {
        List<Claim> claims =
                Stream.of(blocks, filter, rows, heads).map(ClaimTest::claim).toList();
        assertArrayEquals(
                Stream.of(shares.split(" ")).mapToLong(Long::parseLong).toArray(), Claim.divide(pool, claims));
    }

    private static Claim claim(String text) {
        String[] parts = text.split(" ");
        return new Claim(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Double.parseDouble(parts[2]));
    }

    @Test
    void anUnlimitedPoolGrantsEveryMaximum() {
        List<Claim> claims = List.of(new Claim(0, 1L << 45, 0), new Claim(1, 7, 1e12));
        assertArrayEquals(new long[] {1L << 45, 7}, Claim.divide(Long.MAX_VALUE, claims));
    }

    @Test
    void savedReadsCountLessAsTheyAge() {
        RecentCount reads = new RecentCount(500);
        long now = Stopwatch.nanos();
        assertEquals(1000, reads.update(1500, now));
        assertEquals(368 + 10, reads.update(1510, now + TimeUnit.SECONDS.toNanos(30)), 1);
        assertEquals(0, reads.update(1510, now + TimeUnit.MINUTES.toNanos(15)), 0.001);
    }
}
