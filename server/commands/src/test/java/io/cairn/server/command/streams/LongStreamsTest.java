package io.cairn.server.command.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.types.stream.ClaimOrder;
import io.cairn.engine.types.stream.PendingEntry;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.CommandScript;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the shortcuts for long streams with the results of visiting every entry. */
class LongStreamsTest extends CommandScript {
    private static final int ENTRIES = 8400;

    private void fill(int pending) {
        for (int i = 1; i <= ENTRIES; i++) {
            call("XADD s " + i + " f " + i);
        }
        call("XGROUP CREATE s g 0");
        call("XREADGROUP GROUP g c COUNT " + pending + " STREAMS s >");
        node.commit();
    }

    @Seeded(runs = 4)
    void theClaimOrderFollowsChangesAndRollbacks(long seed) {
        Random random = new Random(seed);
        fill(700);
        for (int step = 0; step < 400; step++) {
            int id = 1 + random.nextInt(1000);
            switch (random.nextInt(15)) {
                case 0 -> call("XREADGROUP GROUP g c COUNT 40 STREAMS s >");
                case 1 -> call("XACK s g " + id);
                case 2 -> call("XDEL s " + id);
                case 3 -> call("XCLAIM s g d 0 " + id + " FORCE IDLE " + random.nextInt(2) * random.nextInt(200));
                case 4 -> call("XNACK s g FAIL IDS 1 " + id);
                case 5 -> call("XAUTOCLAIM s g e 0 " + id + " COUNT 5");
                case 6, 7 -> node.batch().abandon();
                case 8, 9 -> sleep(random.nextInt(8) - 1);
                case 10 -> call("XTRIM s MINID " + step);
                default -> call("XREADGROUP GROUP g d COUNT " + (1 + id / 8) + " CLAIM 1 STREAMS s >");
            }
            assertClaimOrder(random.nextInt(8) == 0 ? Long.MAX_VALUE : 1 + random.nextInt(20), random.nextInt(30));
        }
    }

    private void assertClaimOrder(long max, long idleMillis) {
        CommittableBatch batch = node.batch();
        byte[] key = {'s'};
        batch.tryLock(0, key);
        StoredStream stream = StoredStream.of(batch, batch.read(0, key));
        StreamGroup group = stream.group(new byte[] {'g'});
        long latest = batch.nowMillis() - idleMillis;
        List<PendingEntry> all = new ArrayList<>();
        group.visitPending(StreamId.ZERO, StreamId.LAST, all::add);
        assertEquals(
                all.stream()
                        .filter(entry -> entry.deliveredMillis() <= latest)
                        .sorted(Comparator.comparingLong(PendingEntry::deliveredMillis)
                                .thenComparingLong(PendingEntry::nackNumber))
                        .map(PendingEntry::id)
                        .filter(stream::contains)
                        .limit(max)
                        .toList(),
                new ClaimOrder(stream, group)
                        .first(max, latest).stream().map(PendingEntry::id).toList());
    }

    @Test
    void listsOnlyTheEntriesOfAConsumerThatHasMost() {
        fill(1000);
        call("XCLAIM s g d 0 500 1000");
        call("XNACK s g FAIL IDS 1 600");
        assertEquals(997, ((List<?>) call("XPENDING s g - + 5000 c")).size());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100})
    void aTrimOfMostEntriesKeepsEverythingElse(int kept) {
        fill(50);
        call("XDEL s 7");
        call("EXPIRE s 100");
        call("COPY s t");
        assertEquals(call("XTRIM t MINID " + (ENTRIES - kept + 1)), call("XTRIM s MAXLEN " + kept));
        node.commit();
        for (String command : List.of("XINFO STREAM # FULL COUNT 0", "DUMP #", "TTL #")) {
            assertEquals(call(command.replace('#', 't')), call(command.replace('#', 's')));
        }
    }
}
