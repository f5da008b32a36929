package io.cairn.server.command.keys;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.batch.KeyChanges;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.rows.RowCursor;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import io.cairn.server.command.ScanPosition;
import io.cairn.server.command.VisibleKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/**
 * KEYS, SCAN and RANDOMKEY, which iterate over the keys of a database in a stable order.
 *
 * <p>SCAN resumes after the last key it examined, so a key that exists throughout the scan is returned exactly once,
 * regardless of concurrent inserts and deletes. The cursor is a number that the caller maps to a {@link ScanPosition}.
 *
 * <p>If new keys stay ahead of a scan, its COUNT is doubled each time it has examined as many keys as the database holds,
 * so that it ends.
 *
 * <p>They omit the keys that the user may not read, and examine only the range that the user's patterns have in common.
 *
 * <p><i>Immutable.</i>
 */
final class Iteration {
    private static final int NAMESPACE_BYTES = 4;

    /** The number of random picks to try before falling back to the first unexpired key. */
    private static final int DRAWS = 100;

    /** The same for one prefix, where each pick takes several seeks. */
    private static final int PREFIX_DRAWS = 8;

    private Iteration() {}

    /** Returns the keys as of the end of the walk, although other clients keep writing meanwhile. */
    static Reply keys(Call call) {
        CommandBatch batch = call.batch();
        Glob glob = new Glob(call.arg(1));
        VisibleKeys readable = call.visibleKeys("keys");
        byte[] prefix = readable == null ? glob.prefix() : readable.narrow(glob.prefix());
        if (prefix == null) {
            return Reply.array(List.of());
        }
        Predicate<byte[]> isWanted =
                key -> (glob.matchesAll() || glob.matches(key)) && (readable == null || readable.test(key));
        HeapReservation heap = batch.needs().gather(0);
        List<byte[]> found = new ArrayList<>();
        Map<ByteBuffer, Boolean> changed = new HashMap<>(); // whether the key exists now
        KeyChanges.Visitor note = (key, row) -> {
            if (isWanted.test(key) && changed.put(ByteBuffer.wrap(key), row != null && isAlive(batch, row)) == null) {
                heap.addNew(key.length);
            }
        };
        try (KeyChanges changes = KeyChanges.follow(batch, call.db(), note);
                KeyWalk keys = KeyWalk.ofDatabase(batch, call.db(), prefix)) {
            for (keys.seekToFirst(); keys.valid(); keys.next()) {
                byte[] key = keys.key();
                if (isWanted.test(key) && isAlive(batch, keys.value())) {
                    heap.addNew(key.length);
                    found.add(key);
                }
                changes.drain();
            }
            changes.finish();
        }
        found.removeIf(key -> !changed.isEmpty() && changed.containsKey(ByteBuffer.wrap(key)));
        changed.forEach((key, exists) -> {
            if (exists) {
                found.add(key.array());
            }
        });
        return Reply.array(found.stream().map(Reply::bulk).toList());
    }

    static Reply scan(Call call) {
        long cursorNumber = ElementScan.cursor(call, 1);
        ScanOptions scan = ScanOptions.ofScan(call);
        VisibleKeys readable = call.visibleKeys("scan");
        if (scan.isComplete() && readable != null && !readable.includeAll(scan.pattern())) {
            throw new CommandException("NOPERM No permissions to read all keys that match the pattern");
        }
        byte[] prefix = readable == null
                ? scan.glob().prefix()
                : readable.narrow(scan.glob().prefix());
        if (prefix == null) {
            return ElementScan.reply(0, call.parts(0));
        }
        CommandBatch batch = call.batch();
        Caller caller = call.caller();
        ScanPosition from = cursorNumber == 0 || caller == null ? null : caller.recallCursor(call.db(), cursorNumber);
        long size = batch.whole().keys(call.db());
        long step = ScanPosition.step(from, scan.count(), size);
        batch.needs().expectRows(Math.min(step, size));
        Parts found = call.parts(0);
        byte[] last = null;
        try (KeyWalk keys = KeyWalk.ofDatabase(batch, call.db(), prefix)) {
            if (from == null) {
                keys.seekToFirst();
            } else {
                keys.seekAfter(from.lastKey());
            }
            for (long left = caller == null ? Long.MAX_VALUE : step; left > 0 && keys.valid(); left--) {
                last = keys.key();
                byte[] row = keys.value();
                if (scan.matchesName(last)
                        && (readable == null || readable.test(last))
                        && isAlive(batch, row)
                        && scan.matchesType(row)) {
                    found.addNamed(Reply.bulk(last));
                }
                keys.next();
            }
            if (!keys.valid()) {
                last = null;
            }
        }
        long next = last == null || caller == null
                ? 0
                : caller.rememberCursor(call.db(), ScanPosition.after(from, last, step, size), cursorNumber);
        return ElementScan.reply(next, found);
    }

    static Reply randomkey(Call call) {
        CommandBatch batch = call.batch();
        VisibleKeys readable = call.visibleKeys("randomkey");
        if (readable != null) {
            return randomReadable(call, readable);
        }
        for (int draw = 0; draw < DRAWS; draw++) {
            RowCursor.Pick drawn = batch.whole().randomKey(call.db(), ThreadLocalRandom.current());
            if (drawn != null && isAlive(batch, drawn.value())) {
                return Reply.bulk(Arrays.copyOfRange(drawn.key(), NAMESPACE_BYTES, drawn.key().length));
            }
        }
        return firstAlive(call, new byte[0], key -> true);
    }

    /** Draws from the range of a random one of the user's patterns, so the keys of others neither appear nor cost time. */
    private static Reply randomReadable(Call call, VisibleKeys readable) {
        List<byte[]> prefixes = new ArrayList<>(readable.prefixes());
        Collections.shuffle(prefixes, ThreadLocalRandom.current());
        for (byte[] prefix : prefixes) {
            try (KeyWalk keys = KeyWalk.ofDatabase(call.batch(), call.db(), prefix)) {
                for (int draw = 0; draw < PREFIX_DRAWS; draw++) {
                    keys.seekToRandom(ThreadLocalRandom.current());
                    if (keys.valid() && readable.test(keys.key()) && isAlive(call.batch(), keys.value())) {
                        return Reply.bulk(keys.key());
                    }
                }
            }
            Reply first = firstAlive(call, prefix, readable);
            if (first instanceof Reply.Bulk) {
                return first;
            }
        }
        return Reply.NULL;
    }

    /** Returns the first unexpired key. This is the fallback when nearly all keys are expired or deleted. */
    private static Reply firstAlive(Call call, byte[] prefix, Predicate<byte[]> isWanted) {
        CommandBatch batch = call.batch();
        batch.needs().expectRows(batch.whole().keys(call.db()));
        try (KeyWalk keys = KeyWalk.ofDatabase(batch, call.db(), prefix)) {
            for (keys.seekToFirst(); keys.valid(); keys.next()) {
                if (isAlive(batch, keys.value()) && isWanted.test(keys.key())) {
                    return Reply.bulk(keys.key());
                }
            }
        }
        return Reply.NULL;
    }

    private static boolean isAlive(CommandBatch batch, byte[] row) {
        long dueMillis = MetaRow.expireAtMillis(row);
        return dueMillis == MetaRow.NO_EXPIRY || dueMillis > batch.mode().expiryClockMillis();
    }
}
