package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that Cairn and a real server can RESTORE each other's DUMP payloads, for all types and encodings. */
final class DumpIT {
    private static final int COMMANDS = Tier.choose(1500, 4000);

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 20)
    void restoresWhatTheOtherDumped(long seed) throws IOException {
        try (Peer peer = Peer.start();
                Node node = new Node(new MemoryRowStore(), directory, System::currentTimeMillis, new Random(seed))) {
            Differential differential = new Differential(node, peer, seed);
            differential.run(COMMANDS, Families.generators());
            assertFalse(List.of().equals(node.call("KEYS", "*")));
            copy(node, peer);
            differential.compareReplica(peer);
            copy(peer, node);
            differential.compareReplica(peer);
        }
    }

    /** A string of this length is compressed and loaded in parts. */
    @Test
    void aLongSparseBitmapHasASmallPayloadThatBothRestore() throws IOException {
        try (Peer peer = Peer.start();
                Node node = new Node(new MemoryRowStore(), directory, System::currentTimeMillis, new Random(1))) {
            String last = Long.toString(8L * EntrySink.LONG_STRING_BYTES + 100);
            node.call("SETBIT", "bitmap", "1000000", "1");
            node.call("SETBIT", "bitmap", last, "1");
            byte[] payload = Latin1.bytes(((String) node.call("DUMP", "bitmap")).substring(1));
            assertTrue(payload.length < EntrySink.LONG_STRING_BYTES / 50, payload.length + " bytes");
            for (Subject side : List.of(node, peer)) {
                assertEquals(
                        "+OK", side.call(Latin1.bytes("RESTORE"), Latin1.bytes("copy"), Latin1.bytes("0"), payload));
                assertEquals(2L, side.call("BITCOUNT", "copy"));
                assertEquals(1L, side.call("GETBIT", "copy", "1000000"));
                assertEquals(1L, side.call("GETBIT", "copy", last));
            }
        }
    }

    /** Has every key restored by the other side from this side's dump: the value must be what it was. */
    private static void copy(Subject from, Subject to) {
        for (String db : List.of("0", "1")) {
            from.call("SELECT", db);
            to.call("SELECT", db);
            for (Object key : (List<?>) from.call("KEYS", "*")) {
                byte[] name = Latin1.bytes(((String) key).substring(1));
                from.call(Latin1.bytes("PERSIST"), name);
                byte[] payload = Latin1.bytes(((String) from.call(Latin1.bytes("DUMP"), name)).substring(1));
                Object answer =
                        to.call(Latin1.bytes("RESTORE"), name, Latin1.bytes("0"), payload, Latin1.bytes("REPLACE"));
                assertEquals("+OK", answer, () -> Answers.text(name));
            }
        }
    }
}
