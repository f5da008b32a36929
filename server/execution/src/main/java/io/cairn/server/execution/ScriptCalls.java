package io.cairn.server.execution;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.acl.Denial;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.script.ScriptFlags;
import io.cairn.server.script.ScriptedCommands;
import io.cairn.server.session.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks, locks and runs the commands that scripts call.
 *
 * <p>Declared keys are locked before the script starts. An undeclared key is locked on first access if no other batch
 * holds it. Otherwise the script is rolled back and retried with that key added to its lock set, and after several
 * retries with the locks of all keys. Counting or iterating keys also requires all locks, and FLUSHALL and SWAPDB
 * require exclusive mode. So does MIGRATE, after which the script can be neither retried nor rolled back.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScriptCalls implements ScriptedCommands {
    private static final String READ_ONLY_SCRIPT = "ERR Write commands are not allowed from read-only scripts.";

    private final EngineContext context;
    private final Policy policy;
    private final CommandRunner calls;
    private final Supplier<CommandTable> table;

    /** Creates an instance. {@code table} is a supplier because the command table is built later. */
    public ScriptCalls(EngineContext context, Policy policy, CommandRunner calls, Supplier<CommandTable> table) {
        this.calls = calls;
        this.context = context;
        this.policy = policy;
        this.table = table;
    }

    @Override
    public boolean mayCall(Session session, byte[][] args) {
        CommandTable.Entry entry = table.get().find(args);
        if (entry == null || (entry.isContainer() && args.length > 1)) {
            throw new CommandException("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        if (!entry.command().accepts(args.length)) {
            throw new CommandException("ERR Wrong number of args for redis.acl_check_cmd()");
        }
        return session.denies(entry, args) == null;
    }

    @Override
    public Reply run(CommittableBatch batch, Session session, byte[][] args, Set<Limit> limits) {
        CommandTable.Entry entry = admit(batch, session, args, limits);
        if (entry.is(Flag.EXCLUSIVE)) {
            batch.needs().requireExclusive();
        }
        if (entry.is(Flag.OFF_LOOP) && !batch.mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE;
        }
        if (entry.is(Flag.REMOTE)) {
            batch.needs().requireNoRetry();
        }
        lockKeys(batch, session, entry, args);
        long held = batch.needs().heldBytes();
        if (entry.is(Flag.WRITE)) {
            batch.needs().countBrought(args);
            limits.add(Limit.HAS_WRITTEN);
        }
        if (entry.is(Flag.REMOTE)) {
            limits.add(Limit.HAS_MIGRATED);
            session.transaction().scriptHasMigrated(true);
        }
        Reply reply = limits.contains(Limit.HAS_MIGRATED)
                ? runContained(batch, session, entry, args)
                : runRetryable(batch, session, entry, args);
        batch.needs().heldBytes(held); // the script copies the reply to off-heap memory
        return reply;
    }

    /** Runs a command, and on a pool thread names it if it misses, so that its rows can be loaded before the retry. */
    private Reply runRetryable(CommittableBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        try {
            return calls.runWithin(batch, session, entry, args);
        } catch (WouldBlockException e) {
            DryRun run = e.need() == Need.Place.DISK && batch.mayWaitForDisk()
                    ? DryRuns.of(entry, session.db(), args)
                    : null;
            throw run == null
                    ? e
                    : new WouldBlockException(
                            new DryRuns.ScriptMiss(new DryRuns.Nested(entry, session.db(), args, run)));
        }
    }

    /** Rolls back only this command if it aborts the script, because the earlier ones will be committed. */
    private Reply runContained(CommittableBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        CommittableBatch.Mark mark = batch.mark();
        try {
            return calls.runWithin(batch, session, entry, args);
        } catch (StorageException e) {
            batch.rollback(mark);
            throw e;
        } finally {
            batch.release(mark);
        }
    }

    /** Looks up the command and checks that the script may call it. A rejection is counted as for a client command. */
    private CommandTable.Entry admit(CommittableBatch batch, Session session, byte[][] args, Set<Limit> limits) {
        CommandTable.Entry found = table.get().find(args);
        try {
            CommandTable.Entry entry = known(found, args);
            refuseForbidden(batch, session, entry, args, limits);
            ClusterRouting router = policy.router();
            String elsewhere = router == null
                    ? null
                    : router.refusesInScript(batch, session, entry, args, limits.contains(Limit.CROSS_SLOTS));
            if (elsewhere != null) {
                throw new CommandException(elsewhere);
            }
            return entry;
        } catch (CommandException e) {
            calls.refusedWithin(found, e.reply());
            throw e;
        }
    }

    private static void lockKeys(CommittableBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        int only = entry.onlyKey();
        if (only > 0 && only < args.length) {
            batch.needs().require(session.db(), args[only]);
        }
        if (only >= 0) {
            return;
        }
        List<DbKey> keys = new ArrayList<>();
        entry.collectKeys(batch.databases(), session.db(), args, keys);
        for (DbKey key : keys) {
            batch.needs().require(key.db(), key.key());
        }
    }

    private static CommandTable.Entry known(CommandTable.@Nullable Entry entry, byte[][] args) {
        if (entry != null && !entry.command().accepts(args.length)) {
            throw new CommandException("ERR Wrong number of args calling Redis command from script");
        }
        if (entry == null || entry.command().handler() == null) {
            throw new CommandException("ERR Unknown Redis command called from script");
        }
        return entry;
    }

    private void refuseForbidden(
            CommittableBatch batch, Session session, CommandTable.Entry entry, byte[][] args, Set<Limit> limits) {
        if (entry.is(Flag.NOSCRIPT)) {
            throw new CommandException("ERR This Redis command is not allowed from script");
        }
        if (!entry.is(Flag.STALE) && policy.refusesStale() != null) {
            throw new CommandException("ERR Can not execute the command on a stale replica");
        }
        String unknown = entry.is(Flag.READONLY) ? policy.refusesKeys() : null;
        if (unknown != null) {
            throw new CommandException(unknown);
        }
        Denial denial = policy.denies(session, entry, args);
        if (denial != null) {
            throw new CommandException("ERR ACL failure in script: "
                    + denial.message(session.account().name()));
        }
        boolean writes = entry.is(Flag.WRITE);
        if (limits.contains(Limit.READ_ONLY) && (writes || entry.is(Flag.MAY_REPLICATE))) {
            throw new CommandException(READ_ONLY_SCRIPT);
        }
        String tooLarge = entry.is(Flag.DENYOOM) ? policy.refusesSize(args) : null;
        if (tooLarge != null) {
            throw new CommandException(tooLarge);
        }
        if (limits.contains(Limit.HAS_WRITTEN)) {
            String failure = writes ? storageRefusal(entry.is(Flag.DENYOOM)) : null;
            if (failure != null) {
                throw new StorageException(failure); // rolls back the whole script
            }
            return;
        }
        if (writes) {
            String reason = batch.mode().lacksReplicas()
                    ? CommittedOffset.NOREPLICAS
                    : writeRefusal(session, entry.is(Flag.DENYOOM));
            if (reason != null) {
                throw new CommandException(reason);
            }
        }
        String full = entry.is(Flag.DENYOOM) && !limits.contains(Limit.ALLOW_OOM) ? policy.refusesGrowth() : null;
        if (full != null) {
            throw new CommandException(full);
        }
    }

    private @Nullable String storageRefusal(boolean adds) {
        return adds ? context.writeError() : context.failure();
    }

    private @Nullable String writeRefusal(Session session, boolean adds) {
        String reason = storageRefusal(adds);
        if (reason == null) {
            reason = policy.refusesWrite(session);
        }
        return reason == null && !context.primary() ? Worker.READ_ONLY : reason;
    }

    /** Rejects a script as Redis rejects a command with the equivalent flags, with the checks in the same order. */
    @Override
    public @Nullable String refuses(Session session, ScriptFlags flags) {
        if (!flags.declared()) {
            return policy.refusesStale();
        }
        if (flags.has(ScriptFlags.Flag.NO_CLUSTER) && policy.router() != null) {
            return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
        }
        boolean writes = !flags.has(ScriptFlags.Flag.NO_WRITES);
        String redirect = writes ? policy.redirect(session) : null;
        if (redirect != null) {
            return redirect;
        }
        String full = writes && !flags.has(ScriptFlags.Flag.ALLOW_OOM) ? policy.refusesGrowth() : null;
        if (full != null) {
            return full;
        }
        String reason = writes ? writeRefusal(session, !flags.has(ScriptFlags.Flag.ALLOW_OOM)) : null;
        if (reason == null && !flags.has(ScriptFlags.Flag.ALLOW_STALE)) {
            reason = policy.refusesStale();
        }
        return reason;
    }
}
