package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import io.cairn.server.command.ScanPosition;
import io.cairn.server.command.VisibleKeys;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTERSCAN: iterates over the keys of the whole cluster, slot by slot. A cursor has the form {@code number-{tag}-0}.
 * The tag hashes to the slot at which the scan resumes, so the cursor routes to the right node like a key. The number
 * identifies the last key, as in SCAN, and is 0 at the start of a slot.
 *
 * <p><i>Immutable.</i>
 */
final class ClusterScan {
    private static final Reply END = Reply.bulk("0");
    private static final String LETTERS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private static final long DEFAULT_COUNT = 10;
    private static final int NO_SLOT = -1;

    private final Glob glob;
    private final @Nullable String type;
    private final long count;
    private final int only; // The only slot to scan, or NO_SLOT for all.

    private ClusterScan(Glob glob, @Nullable String type, long count, int only) {
        this.glob = glob;
        this.type = type;
        this.count = count;
        this.only = only;
    }

    /** A holder class for lazy initialization. */
    private static final class Tags {
        /** A hash tag for each slot. */
        private static final String[] OF = new String[Topology.SLOTS];

        static {
            int left = OF.length;
            for (int n = 0; left > 0; n++) {
                int base = LETTERS.length();
                StringBuilder text = new StringBuilder();
                for (int rest = n; text.length() == 0 || rest > 0; rest /= base) {
                    text.append(LETTERS.charAt(rest % base));
                }
                int slot = KeySlot.of(text.toString().getBytes(StandardCharsets.US_ASCII));
                if (OF[slot] == null) {
                    OF[slot] = text.toString();
                    left--;
                }
            }
        }
    }

    private static String cursor(long number, int slot) {
        return number + "-{" + Tags.OF[slot] + "}-0";
    }

    static Reply of(Call call, Topology topology) {
        ClusterScan scan = parse(call);
        String cursor = call.text(1);
        if (cursor.equals("0")) {
            return reply(cursor(0, Math.max(0, scan.only)), List.of());
        }
        String[] parts = cursor.split("-", -1);
        long number = Numbers.parseLongOr(parts[0].getBytes(StandardCharsets.UTF_8), Long.MIN_VALUE);
        if (parts.length != 3 || number < 0) {
            throw new CommandException("ERR Invalid cursor");
        }
        int slot = KeySlot.of(call.arg(1));
        if (scan.only != NO_SLOT && scan.only != slot) {
            throw new CommandException("ERR Cursor slot mismatch with SLOT argument");
        }
        return scan.from(call, number, slot, topology);
    }

    private static ClusterScan parse(Call call) {
        byte[] pattern = {'*'};
        String type = null;
        long count = DEFAULT_COUNT;
        int only = NO_SLOT;
        for (int at = 2; at < call.count(); at += 2) {
            if (at + 1 == call.count()) {
                throw CommandException.syntax();
            } else if (call.is(at, "match")) {
                pattern = call.arg(at + 1);
            } else if (call.is(at, "type")) {
                type = call.text(at + 1).toLowerCase(Locale.ROOT);
            } else if (call.is(at, "slot")) {
                only = SlotArguments.slot(call.arg(at + 1));
            } else if (call.is(at, "count")) {
                count = call.integer(at + 1);
                if (count < 1) {
                    throw CommandException.syntax();
                }
            } else {
                throw CommandException.syntax();
            }
        }
        return new ClusterScan(new Glob(pattern), type, count, only);
    }

    private Reply from(Call call, long number, int slot, Topology topology) {
        CommandBatch batch = call.batch();
        Caller caller = Objects.requireNonNull(call.caller());
        int end = slot + 1; // The end of the scanned slots, exclusive.
        ClusterNode owner = topology.owner(slot);
        while (only == NO_SLOT && end < Topology.SLOTS && Objects.equals(topology.owner(end), owner)) {
            end++;
        }
        ScanPosition from = number == 0 ? null : caller.recallCursor(0, number);
        long size = batch.whole().keys(0);
        long step = ScanPosition.step(from, count, size);
        batch.needs().expectRows(Math.min(step, size));
        Parts found = call.parts(0);
        VisibleKeys readable = call.visibleKeys("clusterscan");
        byte[] prefix = readable == null ? new byte[0] : readable.narrow(new byte[0]);
        if (prefix == null) {
            return Reply.array(List.of(END, Reply.array(List.of())));
        }
        try (KeyWalk keys = KeyWalk.ofDatabase(batch, 0, prefix)) {
            if (from == null || KeySlot.of(from.lastKey()) != slot) {
                keys.seekToSlot(slot);
            } else {
                keys.seekAfter(from.lastKey());
            }
            byte[] last = new byte[0];
            for (long left = step; keys.valid() && KeySlot.of(keys.key()) < end; left--) {
                if (left == 0) {
                    long next = caller.rememberCursor(0, ScanPosition.after(from, last, step, size), number);
                    return reply(cursor(next, KeySlot.of(last)), found.list());
                }
                last = keys.key();
                if (matches(batch, last, keys.value()) && (readable == null || readable.test(last))) {
                    found.add(Reply.bulk(last));
                }
                keys.next();
            }
        }
        boolean isEnd = only != NO_SLOT || end == Topology.SLOTS;
        return isEnd ? Reply.array(List.of(END, Reply.array(found.list()))) : reply(cursor(0, end), found.list());
    }

    private boolean matches(CommandBatch batch, byte[] key, byte[] row) {
        long dueMillis = MetaRow.expireAtMillis(row);
        return glob.matches(key)
                && (dueMillis == MetaRow.NO_EXPIRY || dueMillis > batch.nowMillis())
                && (type == null || MetaRow.type(row).typeName().equalsIgnoreCase(type));
    }

    private static Reply reply(String cursor, List<Reply> found) {
        return Reply.array(List.of(Reply.bulk(cursor), Reply.array(found)));
    }
}
