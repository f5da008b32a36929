package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Help;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subcommands of DEBUG that tests and benchmarks need.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DebugCommands {
    private static final Logger LOG = LoggerFactory.getLogger(DebugCommands.class);
    private static final int KEYS_PER_COMMIT = 1000;
    private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);

    private final Engine engine;

    /** The engine operations that DEBUG uses. */
    public interface Engine {
        /** Enables or disables active expiry. */
        void activeExpire(boolean on);

        /** Generates a new replication ID. */
        void renewReplicationId();

        /** Flushes all rows to disk, so that the next startup has no WAL to replay. */
        void keepRows() throws IOException;
    }

    public DebugCommands(Engine engine) {
        this.engine = engine;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.of("debug", -2, this::debug)
                .flags(ADMIN, NOSCRIPT, LOADING, STALE, OFF_LOOP)
                .group("server")
                .build());
    }

    private Reply debug(Call call) {
        String name = call.text(1).toLowerCase(Locale.ROOT);
        int more = call.count() - 2;
        if (name.equals("sleep") && more == 1) {
            return sleep(call);
        }
        if (name.equals("set-active-expire") && more == 1) {
            engine.activeExpire(Numbers.parseLongOr(call.arg(2), 0) != 0);
            return Reply.OK;
        }
        if (name.equals("object") && more == 1) {
            return object(call);
        }
        if (name.equals("populate") && more >= 1 && more <= 3) {
            return populate(call);
        }
        if (name.equals("change-repl-id") && more == 0) {
            return changeReplicationId();
        }
        if (name.equals("error") && more == 1) {
            return Reply.error(call.text(2));
        }
        if (name.equals("log") && more == 1) {
            LOG.warn("DEBUG LOG: {}", call.text(2));
            return Reply.OK;
        }
        if (name.equals("quicklist-packed-threshold") && more == 1) {
            return Reply.OK; // lists here have no such threshold
        }
        if (name.equals("reload") || (name.equals("loadaof") && more == 0)) {
            return reload(call);
        }
        if (name.equals("protocol") && more == 1) {
            return ProtocolExamples.of(call.text(2).toLowerCase(Locale.ROOT));
        }
        if (name.equals("help") && more == 0) {
            return HELP;
        }
        throw new CommandException(
                "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try DEBUG HELP.");
    }

    private static final Reply HELP = Help.reply(
            "debug",
            "CHANGE-REPL-ID",
            "    Generate a new replication ID, which forces replicas to do a full resync.",
            "ERROR <string>",
            "    Return the string as an error.",
            "LOG <message>",
            "    Add a line with this text to the log.",
            "OBJECT <key>",
            "    Show how the key's value is stored.",
            "POPULATE <count> [<prefix>] [<size>]",
            "    Create <count> string keys named <prefix>:<n>, of <size> bytes if given.",
            "PROTOCOL <type>",
            "    Reply with an example of a RESP type.",
            "RELOAD | LOADAOF",
            "    Flush all data to disk. Nothing needs to be reloaded.",
            "QUICKLIST-PACKED-THRESHOLD <size>",
            "    Accepted.",
            "SET-ACTIVE-EXPIRE <0|1>",
            "    Enable or disable active expiry.",
            "SLEEP <seconds>",
            "    Reply after <seconds>. Other clients are not blocked.");

    private static Reply sleep(Call call) {
        double seconds;
        try {
            seconds = Double.parseDouble(call.text(2));
        } catch (NumberFormatException e) {
            seconds = 0;
        }
        try {
            TimeUnit.MICROSECONDS.sleep((long) (seconds * 1e6));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Reply.OK;
    }

    private static Reply object(Call call) {
        CommittableBatch batch = CommittableBatch.of(call.batch());
        batch.begin();
        byte[] row = batch.read(call.db(), call.arg(2));
        if (row == null) {
            throw new CommandException("ERR no such key");
        }
        return Reply.simple("Value at:0x0 refcount:1 encoding:"
                + MetaRow.objectEncoding(row)
                + " serializedlength:" + (row.length - MetaRow.payloadStart(row))
                + " in_rows:" + (MetaRow.inRows(row) ? 1 : 0));
    }

    private static Reply populate(Call call) {
        if (isInTransaction(call)) { // It commits in steps.
            throw new CommandException("ERR DEBUG POPULATE is not allowed inside a transaction");
        }
        long count = Numbers.parseLongOr(call.arg(2), -1);
        long size = call.count() > 4 ? Numbers.parseLongOr(call.arg(4), -1) : 0;
        if (count < 0 || size < 0 || size > Integer.MAX_VALUE - 64) {
            throw new CommandException("ERR value is out of range, must be positive");
        }
        String prefix = call.count() > 3 ? call.text(3) : "key";
        long keyBytes = 1 + size + prefix.length();
        call.batch().needs().requireHeap(keyBytes);
        long step = Math.max(1, Math.min(KEYS_PER_COMMIT, LargeRows.THRESHOLD_BYTES / keyBytes));
        for (long first = 0; first < count; first += step) {
            populate(call, prefix, first, Math.min(count, first + step), (int) size);
            CommittableBatch.of(call.batch()).context().admission().await(Writer.POOLED_CLIENT);
        }
        return Reply.OK;
    }

    private static void populate(Call call, String prefix, long from, long to, int size) {
        CommittableBatch batch = CommittableBatch.of(call.batch());
        batch.begin();
        List<DbKey> keys = new ArrayList<>();
        for (long i = from; i < to; i++) {
            keys.add(new DbKey(call.db(), (prefix + ":" + i).getBytes(StandardCharsets.UTF_8)));
        }
        batch.lockAll(keys);
        for (long i = from; i < to; i++) {
            byte[] key = keys.get((int) (i - from)).key();
            if (batch.write(call.db(), key) == null) {
                byte[] value = ("value:" + i).getBytes(StandardCharsets.US_ASCII);
                byte[] sized = size == 0 ? value : Arrays.copyOf(value, size);
                Strings.set(batch, call.db(), key, sized, MetaRow.NO_EXPIRY);
                batch.effect(call.db(), SET, key, sized);
                batch.endUnit();
            }
        }
        batch.commit();
    }

    private static boolean isInTransaction(Call call) {
        return Session.of(call).transaction().isRunning();
    }

    private Reply reload(Call call) {
        if (isInTransaction(call)) {
            return Reply.OK; // A flush would commit a part of the transaction, and nothing needs to be reloaded.
        }
        CommittableBatch.of(call.batch()).commit();
        try {
            engine.keepRows();
        } catch (IOException e) {
            throw new CommandException("ERR could not flush the data to disk: " + e.getMessage());
        }
        return Reply.OK;
    }

    private Reply changeReplicationId() {
        engine.renewReplicationId();
        return Reply.OK;
    }
}
