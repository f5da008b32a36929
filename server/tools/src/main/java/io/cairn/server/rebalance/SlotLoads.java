package io.cairn.server.rebalance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the load of each slot.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SlotLoads {
    private static final int KEYS_PER_SCAN = 1000;

    /** On a primary with more keys than this, only a sample is measured. */
    private static final long MAX_MEASURED = 200_000;

    private static final byte[] MEMORY = "MEMORY".getBytes(UTF_8);
    private static final byte[] USAGE = "USAGE".getBytes(UTF_8);

    private SlotLoads() {}

    /** Returns the number of keys in each slot. */
    static long[] keys(Cluster cluster) throws IOException {
        long[] keys = new long[SlotRanges.SLOTS];
        for (ListedNode each : cluster.primaries()) {
            ServerSession connection = cluster.connection(each.id());
            int[] slots = each.slots().stream().toArray();
            for (int slot : slots) {
                connection.send("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot));
            }
            for (int slot : slots) {
                keys[slot] = Long.parseLong(connection.receive());
            }
        }
        return keys;
    }

    /** Estimates the bytes in each slot with MEMORY USAGE. */
    static long[] bytes(Cluster cluster, long[] keys, Console console) throws IOException {
        long[] bytes = new long[SlotRanges.SLOTS];
        double total = (double) Math.max(1, Arrays.stream(keys).sum());
        AtomicLong scanned = new AtomicLong();
        ProgressLine progress = new ProgressLine(
                console.messages(),
                () -> ProgressLine.share(Math.min(1, scanned.get() / total)) + "  measuring the keys");
        try (progress) {
            for (ListedNode each : cluster.primaries()) {
                long all = each.slots().stream().mapToLong(slot -> keys[slot]).sum();
                measure(cluster.connection(each.id()), 1 + all / MAX_MEASURED, bytes, scanned);
            }
        }
        return bytes;
    }

    /** Scans all keys and measures one in {@code oneIn}. */
    private static void measure(ServerSession connection, long oneIn, long[] bytes, AtomicLong scanned)
            throws IOException {
        String cursor = "0";
        do {
            connection.send("SCAN", cursor, "COUNT", Integer.toString(KEYS_PER_SCAN));
            List<Object> reply = connection.receiveAll();
            cursor = new String((byte[]) reply.get(0), UTF_8);
            List<byte[]> some = new ArrayList<>();
            for (Object key : (List<?>) reply.get(1)) {
                if (scanned.getAndIncrement() % oneIn == 0) {
                    some.add((byte[]) key);
                }
            }
            for (byte[] key : some) {
                connection.send(MEMORY, USAGE, key);
            }
            for (byte[] key : some) {
                bytes[KeySlot.of(key)] += oneIn * size(connection);
            }
        } while (!cursor.equals("0"));
    }

    /** Reads a MEMORY USAGE reply. A key that has been deleted or migrated counts as 0. */
    private static long size(ServerSession connection) throws IOException {
        try {
            String size = connection.receive();
            return size.isEmpty() ? 0 : Long.parseLong(size);
        } catch (RefusedException e) {
            return 0;
        }
    }
}
