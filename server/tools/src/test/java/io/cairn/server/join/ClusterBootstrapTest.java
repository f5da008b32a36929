package io.cairn.server.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.ToolException;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the choice of the primaries of restored shards, and how the slots without keys are divided among them. */
class ClusterBootstrapTest {
    private static final Layout LAYOUT = Layout.of(
            IntStream.rangeClosed(1, 3)
                    .mapToObj(port -> new Address("127.0.0.1", port))
                    .toList(),
            3);

    private static List<BitSet> slots(String shards) {
        return Stream.of(shards.split("/", -1))
                .map(shard -> {
                    BitSet slots = new BitSet();
                    Stream.of(shard.split(" "))
                            .filter(range -> !range.isEmpty())
                            .forEach(range -> slots.or(SlotRanges.of(range)));
                    return slots;
                })
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "//, 0-5460/5461-10922/10923-16383",
        "7 5000/6000/16000, 0-5460/5461-10922/10923-16383",
        "7//16000, 0-5460/5461-10922/10923-16383",
        "16000/100 200/9000, 16000-16383/0-8999/9000-15999",
        "100 9000/200/16000, 0-199 9000-15999/200-8999/16000-16383",
        "100 6000 16000//12000, 0-5460 6000 10923-11999 16000-16383/5461-5999 6001-10922/12000-15999"
    })
    void coversAllSlotsInTheSameWayWhereverItIsInterrupted(String restored, String expected) {
        List<Boolean> hasKeys =
                slots(restored).stream().map(slots -> !slots.isEmpty()).toList();
        for (int applied = 0; applied < 8; applied++) {
            List<BitSet> owned = slots(restored);
            apply(owned, hasKeys, applied);
            apply(owned, hasKeys, 7);
            assertEquals(slots(expected), owned, "after the shards " + Integer.toBinaryString(applied));
        }
    }

    /** Gives the shards in a bit mask their slots. */
    private static void apply(List<BitSet> owned, List<Boolean> hasKeys, int shards) {
        List<BitSet> added = ClusterBootstrap.distribute(LAYOUT, owned, hasKeys);
        for (int shard = 0; shard < owned.size(); shard++) {
            assertFalse(owned.get(shard).intersects(added.get(shard)));
            if ((shards >> shard & 1) == 1) {
                owned.get(shard).or(added.get(shard));
            }
        }
    }

    @Test
    void keepsABackupWithoutKeysAndReportsAMissingOne() throws ToolException {
        List<NodeView> nodes = List.of(withoutKeys(1, 0), withoutKeys(2, 500), withoutKeys(3, 0), withoutKeys(4, 0));
        ClusterBootstrap bootstrap = new ClusterBootstrap(
                Layout.of(nodes.stream().map(NodeView::address).toList(), 2), nodes);
        ToolException refusal = assertThrows(ToolException.class, () -> bootstrap.plan(List.of(), new BitSet()));
        assertTrue(String.valueOf(refusal.getMessage()).contains("no backup was restored"), refusal::toString);
        assertEquals(
                List.of(nodes.get(1), nodes.get(2)),
                List.copyOf(bootstrap
                        .plan(List.of(nodes.get(2).address()), new BitSet())
                        .keySet()));
    }

    private static NodeView withoutKeys(int port, long walStart) {
        ListedNode myself = new ListedNode(
                "id" + port, "127.0.0.1", port, 0, "", true, List.of("myself", "master"), null, new BitSet(), null);
        return new NodeView(
                new Address("127.0.0.1", port),
                myself,
                List.of(myself),
                InfoFields.parse("repl_backlog_first_byte_offset:" + (walStart + 1)));
    }
}
