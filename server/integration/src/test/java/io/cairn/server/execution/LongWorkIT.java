package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that commands that scan many rows run on the disk threads even if all data is in memory, so that they do not
 * block other clients.
 */
final class LongWorkIT {
    private static final int ENTRIES = 20_000;

    private static long offLoop(RawClient wire) throws IOException {
        String info = wire.call("INFO", "stats");
        int at = info.indexOf("commands_off_loop:") + "commands_off_loop:".length();
        return Long.parseLong(info.substring(at, info.indexOf('\r', at)));
    }

    private static void leavesTheLoop(RawClient wire, String expected, String... words) throws IOException {
        long before = offLoop(wire);
        assertEquals(expected, wire.call(words));
        assertTrue(offLoop(wire) > before, () -> String.join(" ", words) + " ran on an event loop");
    }

    private static void fill(RawClient wire) throws IOException {
        StringBuilder all = new StringBuilder();
        for (int i = 1; i <= ENTRIES; i++) {
            all.append(RawClient.request("XADD", "s", i + "-1", "f", "v"));
        }
        wire.send(all.toString());
        for (int i = 0; i < ENTRIES; i++) {
            wire.reply();
        }
    }

    @Test
    void longCommandsLeaveTheLoop() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            fill(wire);
            assertEquals("+OK\r\n", wire.call("XGROUP", "CREATE", "s", "g", "0"));
            for (String group : new String[] {"g", "h"}) {
                wire.call("XGROUP", "CREATE", "s", group, "0");
                String all = Integer.toString(ENTRIES);
                wire.call("XREADGROUP", "GROUP", group, "c", "COUNT", all, "STREAMS", "s", ">");
            }
            leavesTheLoop(wire, ":1\r\n", "COPY", "s", "t");
            leavesTheLoop(wire, ":" + ENTRIES + "\r\n", "XGROUP", "DELCONSUMER", "t", "h", "c");
            leavesTheLoop(wire, ":1\r\n", "XGROUP", "DESTROY", "t", "g");
            leavesTheLoop(wire, ":" + (ENTRIES - 10) + "\r\n", "XTRIM", "s", "MAXLEN", "10");
            leavesTheLoop(wire, ":" + (ENTRIES - 1) + "\r\n", "XTRIM", "t", "MINID", Integer.toString(ENTRIES));
            assertEquals(":10\r\n", wire.call("XLEN", "s"));
            assertEquals(":1\r\n", wire.call("XLEN", "t"));
            assertTrue(wire.call("XPENDING", "t", "h").startsWith("*4\r\n:0\r\n"));
            assertTrue(wire.call("XPENDING", "s", "g").startsWith("*4\r\n:" + ENTRIES + "\r\n"));
            leavesTheLoop(wire, ":1\r\n", "COPY", "s", "s", "DB", "1");
            wire.call("SELECT", "1");
            assertEquals(":10\r\n", wire.call("XLEN", "s"));
        }
    }

    /** Adds members from {@code first} on to a set and a sorted set, in commands that are short. */
    private static void fill(RawClient wire, String set, String sorted, int first) throws IOException {
        int each = 1000;
        for (int from = first; from < first + ENTRIES; from += each) {
            List<String> members = new ArrayList<>(List.of("SADD", set));
            List<String> scored = new ArrayList<>(List.of("ZADD", sorted));
            for (int i = from; i < from + each; i++) {
                members.add("m" + i);
                scored.addAll(List.of(Integer.toString(i), "m" + i));
            }
            wire.call(members.toArray(String[]::new));
            wire.call(scored.toArray(String[]::new));
        }
    }

    @Test
    void workOnLargeSetsLeavesTheLoop() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            int half = ENTRIES / 2;
            fill(wire, "s1", "z1", 0);
            fill(wire, "s2", "z2", half);
            String common = ":" + half + "\r\n";
            String all = ":" + (ENTRIES + half) + "\r\n";
            leavesTheLoop(wire, common, "SINTERSTORE", "t", "s1", "s2");
            leavesTheLoop(wire, all, "SUNIONSTORE", "t", "s1", "s2");
            leavesTheLoop(wire, common, "SDIFFSTORE", "t", "s1", "s2");
            leavesTheLoop(wire, common, "SINTERCARD", "2", "s1", "s2");
            leavesTheLoop(wire, common, "ZINTERSTORE", "t", "2", "z1", "z2");
            leavesTheLoop(wire, all, "ZUNIONSTORE", "t", "2", "z1", "z2");
            leavesTheLoop(wire, common, "ZDIFFSTORE", "t", "2", "z1", "z2");
            leavesTheLoop(wire, common, "ZINTERCARD", "2", "z1", "z2");
            leavesTheLoop(wire, ":" + ENTRIES + "\r\n", "ZRANGESTORE", "t", "z1", "0", "-1");
            leavesTheLoop(wire, ":" + ENTRIES + "\r\n", "SORT", "s1", "BY", "nosort", "STORE", "t");
            leavesTheLoop(wire, common, "ZREMRANGEBYRANK", "z1", "0", Integer.toString(half - 1));
        }
    }

    /** Each of them has 16,384 registers. */
    @Test
    void mergingManySketchesLeavesTheLoop() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            List<String> count = new ArrayList<>(List.of("PFCOUNT"));
            List<String> merge = new ArrayList<>(List.of("PFMERGE", "all"));
            for (int i = 0; i < 200; i++) {
                wire.call("PFADD", "p" + i, "one");
                count.add("p" + i);
                merge.add("p" + i);
            }
            leavesTheLoop(wire, ":1\r\n", count.toArray(String[]::new));
            leavesTheLoop(wire, "+OK\r\n", merge.toArray(String[]::new));
            assertEquals(":1\r\n", wire.call("PFCOUNT", "all"));
        }
    }

    @Test
    void manyShortCommandsInOneLeaveTheLoop() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            List<String> keys = new ArrayList<>(List.of("DEL"));
            for (int i = 0; i < ENTRIES; i++) {
                keys.add("k" + i);
            }
            leavesTheLoop(wire, ":0\r\n", keys.toArray(String[]::new));
            long before = offLoop(wire);
            wire.send(RawClient.request("MULTI")
                    + RawClient.request("INCR", "n").repeat(ENTRIES)
                    + RawClient.request("EXEC"));
            for (int i = 0; i <= ENTRIES; i++) {
                wire.reply();
            }
            assertTrue(wire.reply().endsWith(":" + ENTRIES + "\r\n"));
            assertTrue(offLoop(wire) > before);
        }
    }
}
