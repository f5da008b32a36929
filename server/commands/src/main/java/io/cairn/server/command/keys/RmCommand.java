package io.cairn.server.command.keys;

import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;
import static io.cairn.server.command.Flag.WRITE;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.keyspace.batch.WalkedDeletion;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.Reply;
import io.cairn.server.command.ScanPosition;
import io.cairn.server.command.VisibleKeys;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * RM, which deletes the keys that one step of SCAN finds. It has the syntax and the reply of Dragonfly's command, and the
 * cursors of SCAN, but it requires MATCH or TYPE. A step is logged as UNLINK, so RM itself never appears in the WAL.
 *
 * <p><i>Immutable.</i>
 */
public final class RmCommand {
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);

    /** The keys that one call examines at most, whatever its COUNT. It holds their locks until the commit. */
    private static final int MAX_STEP = 10_000;

    private RmCommand() {}

    /** Is told of each step that has succeeded. */
    public interface Audit {
        /** @param isFirst whether the step starts at the first key */
        void step(Call call, byte[] pattern, @Nullable String type, boolean isFirst);
    }

    /** The declaration. */
    public static Command command(Audit audit) {
        return Command.of("rm", -2, call -> run(call, audit))
                .flags(WRITE, WHOLE_KEYSPACE, OFF_LOOP)
                .categories("dangerous")
                .logs("UNLINK key ...")
                .group("generic")
                .build();
    }

    private static Reply run(Call call, Audit audit) {
        long cursor = ElementScan.cursor(call, 1);
        ScanOptions options = ScanOptions.of(call);
        if (!options.hasFilter()) { // RM 42 looks like the deletion of the key 42.
            throw new CommandException("ERR RM needs MATCH or TYPE; to delete a key by its name, use DEL");
        }
        Caller caller = Objects.requireNonNull(call.caller(), "RM is never replayed");
        CommandBatch batch = call.batch();
        batch.mode().quiet(true); // The blocks of these keys are of no further use to the cache.
        ScanPosition from = cursor == 0 ? null : caller.recallCursor(call.db(), cursor);
        long size = batch.whole().keys(call.db());
        long step = Math.min(MAX_STEP, ScanPosition.step(from, options.count(), size));
        VisibleKeys writable = caller.writableKeys("rm", call.args());
        byte[] last;
        WalkedDeletion.Result result;
        try (WalkedDeletion deletion =
                WalkedDeletion.of(batch, call.db(), options.glob().prefix())) {
            last = find(call, options, writable, from, step, deletion);
            result = deletion.delete(options::matchesType);
        }
        log(call, result.deleted());
        audit.step(call, options.pattern(), options.type(), from == null);
        byte[] end = result.stoppedAfter() == null ? last : result.stoppedAfter();
        long next =
                end == null ? 0 : caller.rememberCursor(call.db(), ScanPosition.after(from, end, step, size), cursor);
        return Reply.array(List.of(
                Reply.bulk(Long.toString(next)), Reply.integer(result.deleted().size())));
    }

    /**
     * Adds the keys of one step to the deletion. Returns the last key that was examined, or null if none is left. The walk stays
     * in the user's range, because the cursor would otherwise tell whether other keys begin with a guessed prefix.
     */
    private static byte @Nullable [] find(
            Call call,
            ScanOptions options,
            @Nullable VisibleKeys writable,
            @Nullable ScanPosition from,
            long step,
            WalkedDeletion deletion) {
        byte[] wanted = options.glob().prefix();
        byte[] prefix = writable == null ? wanted : writable.narrow(wanted);
        if (prefix == null) {
            return null;
        }
        try (KeyWalk keys = KeyWalk.ofDatabase(call.batch(), call.db(), prefix)) {
            if (from == null) {
                keys.seekToFirst();
            } else {
                keys.seekAfter(from.lastKey());
            }
            byte[] last = null;
            for (long left = step; left > 0 && keys.valid() && !deletion.isFull(); left--) {
                last = keys.key();
                byte[] row = keys.value();
                if (options.matchesName(last)
                        && options.matchesType(row)
                        && (writable == null || writable.test(last))) {
                    deletion.add(last, row);
                }
                keys.next();
            }
            return keys.valid() ? last : null;
        }
    }

    /** In a cluster, each UNLINK has the keys of one slot, as a migration and a Redis replica require. */
    private static void log(Call call, List<byte[]> deleted) {
        CommandBatch batch = call.batch();
        deleted.forEach(call::notifyDeleted);
        for (int from = 0, to = 0; from < deleted.size(); from = to) {
            int namespace = batch.namespace(call.db(), deleted.get(from));
            while (to < deleted.size() && batch.namespace(call.db(), deleted.get(to)) == namespace) {
                to++;
            }
            byte[][] unlink = new byte[1 + to - from][];
            unlink[0] = UNLINK;
            for (int i = from; i < to; i++) {
                unlink[1 + i - from] = deleted.get(i);
            }
            call.propagate(unlink);
            call.changed(to - from);
        }
    }
}
