package io.cairn.server.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LossTolerance;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupStatusTest {
    private static String primary(int members, int acks, int counting) {
        return "group_enabled:1\nrole:master\nquorum_state:ok\nquorum_members:" + members + "\nquorum_acks:" + acks
                + "\ncounting_replicas:" + counting + "\n";
    }

    /** Prints the group whose nodes have answered with these texts of INFO. The first node is the primary. */
    private static String text(String... infos) {
        Map<String, String> addresses = new TreeMap<>();
        Map<String, GroupReport> answers = new TreeMap<>();
        for (int i = 0; i < infos.length; i++) {
            addresses.put("id" + i, "node:" + i);
            answers.put("node:" + i, GroupReport.of(InfoFields.parse(infos[i])));
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StatusText.print(
                GroupStatus.of(NodeStatus.of("node:0", InfoFields.parse(infos[0])), addresses, answers),
                Console.of(out, out));
        return out.toString(UTF_8).strip();
    }

    @ParameterizedTest
    @CsvSource({
        "1,1,0,false",
        "2,1,0,false",
        "3,0,0,true",
        "3,1,1,false",
        "3,2,0,true",
        "4,1,1,false",
        "4,2,1,false",
        "5,1,1,true",
        "5,2,2,false",
        "5,3,1,true"
    })
    void computesTheToleratedLosses(int members, int acks, int losses, boolean warns) {
        LossTolerance tolerance = new LossTolerance(members, acks);
        assertEquals(losses, tolerance.losses());
        assertEquals(warns, tolerance.warning() != null);
    }

    @Test
    void warnsAboutALowAndAnUnequalNumberOfAcknowledgements() {
        assertEquals("""
                Tolerates  the loss of 1 member (5 of 5 members healthy, min-replicas-to-ack 1)

                warning: 5 members with min-replicas-to-ack 1 tolerate the loss of only 1; set it to 2 on all nodes to \
                tolerate the loss of 2

                warning: node:2 has min-replicas-to-ack 2 instead of 1, and would apply that as the primary; set the \
                same value on all nodes""", text(primary(5, 1, 4), "group_min_replicas_to_ack:1", "group_min_replicas_to_ack:2", "", ""));
    }

    @Test
    void warnsThatAPasswordIsNotShared() {
        assertTrue(
                text(primary(3, 1, 2) + "group_password_local:not_sharing", "", "")
                        .endsWith(
                                "because group-share-settings is off; follow \"A new password\" in docs/operate/group-procedures.md"));
    }

    @Test
    void subtractsMembersThatDoNotCountOrDoNotAnswer() {
        String expected = "Tolerates  no loss (2 of 3 members healthy, min-replicas-to-ack 1)";
        assertEquals(expected, text(primary(3, 1, 1), "", ""));
        assertEquals(expected, text(primary(3, 1, 2), ""));
    }

    @Test
    void mergesTheRoleChangesOfAllNodes() {
        assertEquals(
                """
                Tolerates     the loss of 1 member (3 of 3 members healthy, min-replicas-to-ack 1)
                Successors    node:2, node:1
                Role changes  1970-01-01T00:01:00Z from b to c: the primary was unreachable
                              1970-01-01T00:00:01Z from a to b: the primary was shut down""",
                text(
                        primary(3, 1, 2) + "group_successors:id2,id1",
                        "group_role_change0:time=90,epoch=9,from=a,to=c,reason=primary_unreachable",
                        "group_role_change0:time=60,epoch=9,from=b,to=c,reason=unknown\n"
                                + "group_role_change1:time=1,epoch=5,from=a,to=b,reason=primary_shutdown"));
    }
}
