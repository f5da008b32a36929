package io.cairn.server.command.hyperloglog;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * PFADD, PFCOUNT, PFMERGE and PFDEBUG.
 *
 * <p>As in Redis, PFCOUNT of a single key caches its estimate in the value, so this read also writes and is logged
 * verbatim. If the node may not write (on a replica or with a full disk), it only replies.
 *
 * <p><i>Immutable.</i>
 */
final class Counting {
    /** Merging one value takes about as long as scanning this many rows. */
    private static final int ROWS_PER_MERGE = 64;

    private Counting() {}

    static Reply pfadd(Call call) {
        byte[] row = call.batch().write(call.db(), call.arg(1));
        Sketch sketch = row == null ? Sketch.empty() : stored(call.batch(), row);
        int changes = row == null ? 1 : 0;
        long sparseMaxBytes = call.batch().limits().hllSparseMaxBytes();
        for (int at = 2; at < call.count(); at++) {
            changes += sketch.add(call.arg(at), sparseMaxBytes) ? 1 : 0;
        }
        if (changes > 0) {
            sketch.forgetEstimate();
            store(call, 1, row, sketch);
            call.notify(Event.STRING, "pfadd", call.arg(1));
            call.changed(changes);
        }
        return Reply.integer(changes > 0);
    }

    static Reply pfcount(Call call) {
        if (call.count() > 2) {
            return Reply.integer(Estimate.of(union(call, 1).histogram()));
        }
        CommandBatch batch = call.batch();
        byte[] row = batch.read(call.db(), call.arg(1));
        if (row == null) {
            return Reply.ZERO;
        }
        Sketch sketch = stored(batch, row);
        if (sketch.knowsEstimate()) {
            return Reply.integer(sketch.estimate());
        }
        long estimate = Estimate.of(sketch.histogram());
        if (batch.mode().mayWrite()) {
            sketch.remember(estimate);
            store(call, 1, row, sketch);
            call.changed();
        }
        return Reply.integer(estimate);
    }

    static Reply pfmerge(Call call) {
        Registers union = union(call, 1);
        byte[] row = call.batch().write(call.db(), call.arg(1));
        Sketch sketch = row == null ? Sketch.empty() : stored(call.batch(), row);
        sketch.raiseTo(union, call.batch().limits().hllSparseMaxBytes());
        sketch.forgetEstimate();
        store(call, 1, row, sketch);
        call.notify(Event.STRING, "pfadd", call.arg(1));
        call.changed();
        return Reply.OK;
    }

    static Reply pfdebug(Call call) {
        byte[] row = call.batch().write(call.db(), call.arg(2));
        if (row == null) {
            throw new CommandException("ERR The specified key does not exist");
        }
        Sketch sketch = stored(call.batch(), row);
        if (call.is(1, "getreg")) {
            makeDense(call, row, sketch);
            Registers registers = new Registers();
            sketch.mergeInto(registers);
            return Reply.array(IntStream.range(0, Sketch.REGISTERS)
                    .mapToObj(register -> Reply.integer(registers.value(register)))
                    .toList());
        }
        if (call.is(1, "decode")) {
            if (sketch.isDense()) {
                throw new CommandException("ERR HLL encoding is not sparse");
            }
            return Reply.bulk(new SparseRegisters(sketch.bytes()).text());
        }
        if (call.is(1, "encoding")) {
            return Reply.simple(sketch.isDense() ? "dense" : "sparse");
        }
        if (call.is(1, "todense")) {
            return Reply.integer(makeDense(call, row, sketch));
        }
        throw new CommandException("ERR Unknown PFDEBUG subcommand '" + call.text(1) + "'");
    }

    private static boolean makeDense(Call call, byte[] row, Sketch sketch) {
        if (sketch.isDense()) {
            return false;
        }
        sketch.makeDense();
        store(call, 2, row, sketch);
        call.changed();
        return true;
    }

    /** The maximum of each register over all keys starting at argument {@code first}. */
    private static Registers union(Call call, int first) {
        call.batch().needs().expectRows((long) ROWS_PER_MERGE * (call.count() - first));
        Registers union = new Registers();
        for (int at = first; at < call.count(); at++) {
            byte[] row = call.batch().read(call.db(), call.arg(at));
            if (row != null) {
                stored(call.batch(), row).mergeInto(union);
            }
        }
        return union;
    }

    private static Sketch stored(CommandBatch batch, byte[] row) {
        Call.require(row, ValueType.STRING);
        return Sketch.of(Strings.value(batch, row));
    }

    private static void store(Call call, int key, byte @Nullable [] row, Sketch sketch) {
        long expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        Strings.set(call.batch(), call.db(), call.arg(key), sketch.bytes(), Encoding.RAW, expireAtMillis);
    }
}
