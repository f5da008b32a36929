package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.server.cluster.NodeFlag;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodesTextTest {
    private static final String ONE = "1".repeat(40);
    private static final String TWO = "2".repeat(40);

    /** As Redis 7.0 writes it. */
    private static final String REDIS =
            ONE + " 10.0.0.1:6379@16379 myself,master - 0 0 3 connected 0-5460 7000 [12->-" + TWO + "] [9000-<-" + TWO
                    + "]\n" + TWO + " 10.0.0.2:6379@16379,db2.example master,fail - 1 2 4 disconnected 8000-16383\n"
                    + "3333333333333333333333333333333333333333 10.0.0.3:6379@16379 slave " + TWO + " 0 5 4 connected\n"
                    + "vars currentEpoch 7 lastVoteEpoch 6\n";

    private static KnownNodes read(String text) throws NodesText.CorruptException {
        return Objects.requireNonNull(NodesText.read(text, false, 1));
    }

    @Test
    void readsWhatRedisWrites() throws NodesText.CorruptException {
        KnownNodes members = read(REDIS);
        KnownNode second = Objects.requireNonNull(members.find(TWO));
        assertEquals(ONE, members.myself().id());
        assertEquals(5462, members.myself().slots.cardinality());
        assertEquals("db2.example", second.hostname());
        assertTrue(second.is(NodeFlag.FAILED));
        assertEquals(
                second, Objects.requireNonNull(members.find("3".repeat(40))).primary());
        assertEquals(second, members.migrating.get(12));
        assertEquals(second, members.importing.get(9000));
        assertEquals(7, members.currentEpoch());
        assertEquals(6, members.lastVoteEpoch);
    }

    @Test
    void readsWhatItWrites() throws NodesText.CorruptException {
        KnownNodes members = read(REDIS);
        KnownNode second = Objects.requireNonNull(members.find(TWO));
        members.lost.set(8000, 8002);
        members.lost.set(9000);
        second.foreign(true);
        members.given.put(12, new KnownNodes.Given(second, 2));
        members.given.put(13, new KnownNodes.Given(second, 3));
        members.given.put(14, new KnownNodes.Given(second, 3));
        members.given.put(7000, new KnownNodes.Given(second, 3));
        String text = NodesText.write(members, false, TestClock.stopped(1));
        KnownNodes again = read(text);
        assertEquals(text, NodesText.write(again, false, TestClock.stopped(1)));
        assertEquals(members.lost, again.lost);
        assertTrue(Objects.requireNonNull(again.find(TWO)).isForeign());
        assertEquals(Set.of(12, 13, 14, 7000), again.given.keySet());
        assertEquals(2, Objects.requireNonNull(again.given.get(12)).epoch());
        assertEquals(TWO, Objects.requireNonNull(again.given.get(7000)).to().id());
    }

    /** An operator who edits the file may leave such entries in it. */
    @Test
    void ignoresHandedOverSlotsThatTheNodeNoLongerOwns() throws NodesText.CorruptException {
        assertEquals(
                Set.of(5),
                read(REDIS.strip() + " givenSlots " + TWO + ":3:5,8000-8010\n")
                        .given
                        .keySet());
    }

    /** A node that does not know whether it has voted in the latest epoch does not vote in it. */
    @Test
    void derivesMissingEpochsFromTheNodeLines() throws NodesText.CorruptException {
        String vars = "vars currentEpoch 7 lastVoteEpoch 6\n";
        KnownNodes members = read(REDIS.replace(vars, ""));
        assertEquals(4, members.currentEpoch());
        assertEquals(4, members.lastVoteEpoch);
        members = read(REDIS.replace(vars, "vars currentEpoch 9"));
        assertEquals(9, members.currentEpoch());
        assertEquals(9, members.lastVoteEpoch);
    }

    @Test
    void treatsAnEmptyFileAsANewNode() throws NodesText.CorruptException {
        assertNull(NodesText.read("\n", false, 1));
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.2:6379@16379, nowhere, line 2: \"nowhere",
        "myself, , line 5: no node is flagged",
        "'master,fail', 'master,tired', 'line 2: \"tired\" is not a node flag'",
        "8000-16383, 5000-16383, line 2: slot 5000 is already assigned to node 1111",
        "8000-16383, 8000-16384, line 2: 16384 is not between 0 and 16383",
        "' disconnected 8000-16383', '', line 2: has 7 fields",
        "vars, , line 4: has",
        "' 6', '', line 4: the value of lastVoteEpoch is missing",
        "' 6', ' 6 lostSlots 5-', 'line 4: \"5-\" is not a list of slots'",
        "' 6', ' 6 foreignNodes x', 'line 4: \"x\" is not a node ID'",
        "' 6', ' 6 givenSlots x', 'line 4: \"x\" is not id:epoch:slots'",
        "' 6', ' 6 givenSlots x:1:5', line 4: there is no line for node x",
        "'connected\nvars currentEpoch 7 lastVoteEpoch 6\n', connected, line 3: unexpected end of file",
    })
    void namesTheCorruptLine(String found, String replacement, String message) {
        String text = REDIS.replace(found, replacement == null ? "" : replacement);
        String told = assertThrows(NodesText.CorruptException.class, () -> NodesText.read(text, false, 1))
                .getMessage();
        assertTrue(String.valueOf(told).startsWith(message), told);
    }
}
