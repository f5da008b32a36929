package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.AckWaiters;
import io.cairn.replication.primary.AckWaiters.Reached;
import io.cairn.replication.primary.AckWaiters.Wanted;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Timeouts;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import io.cairn.server.session.Suspension;
import java.util.List;
import java.util.function.Function;

/**
 * WAIT and WAITAOF, which block a client until its writes are replicated or fsynced.
 *
 * <p><i>Thread-safe.</i>
 */
final class WaitCommands {
    private final Engine engine;
    private final Replication replication;

    WaitCommands(Engine engine, Replication replication) {
        this.engine = engine;
        this.replication = replication;
    }

    List<Command> commands() {
        return List.of(
                declare("wait", 3, this::await).build(),
                declare("waitaof", 4, this::awaitSynced).build());
    }

    private static Command.Builder declare(String name, int arity, Handler run) {
        return Command.of(name, arity, run)
                .flags(Flag.BLOCKING, Flag.WHOLE_KEYSPACE)
                .categories("connection")
                .group("generic");
    }

    private Reply await(Call call) {
        if (engine.isReplica()) {
            throw new CommandException("ERR WAIT cannot be used with replica instances. Please also note that since"
                    + " Redis 4.0 if a replica is configured to be writable (which is not the default) writes to"
                    + " replicas are just local and are not propagated.");
        }
        int replicas = (int) Math.min(Integer.MAX_VALUE, call.integer(1));
        long timeoutMillis = Timeouts.millis(call, 2);
        Wanted wanted = new Wanted(written(call), false, false, replicas).byClient();
        return await(call, wanted, timeoutMillis, reached -> Reply.integer(reached.replicas()));
    }

    private Reply awaitSynced(Call call) {
        long local = call.integer(1);
        if (local < 0 || local > 1) {
            throw new CommandException("ERR value is out of range, value must between 0 and 1");
        }
        long replicas = Numbers.parseLongOr(call.arg(2), -1);
        if (replicas < 0) {
            throw new CommandException("ERR value is out of range, must be positive");
        }
        long timeoutMillis = Timeouts.millis(call, 3);
        if (engine.isReplica()) {
            throw new CommandException("ERR WAITAOF cannot be used with replica instances. Please also note that writes"
                    + " to replicas are just local and are not propagated.");
        }
        if (local == 1 && !engine.wal().isEnabled()) {
            throw new CommandException("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
        }
        Wanted wanted =
                new Wanted(written(call), true, local == 1, (int) Math.min(Integer.MAX_VALUE, replicas)).byClient();
        return await(call, wanted, timeoutMillis, WaitCommands::counts);
    }

    private static Reply counts(Reached reached) {
        return Reply.array(List.of(Reply.integer(reached.local()), Reply.integer(reached.replicas())));
    }

    private long written(Call call) {
        return Session.of(call).writtenUpTo(engine.offset());
    }

    private Reply await(Call call, Wanted wanted, long timeoutMillis, Function<Reached, Reply> answer) {
        Session session = Session.of(call);
        AckWaiters waiters = replication.feeds().waiters();
        Reached reached = replication.feeds().reached(wanted);
        if (waiters.suffices(reached, wanted) || !session.mayWait()) {
            return answer.apply(reached);
        }
        long deadline = timeoutMillis == 0 ? Long.MAX_VALUE : engine.clock().monotonicMillis() + timeoutMillis;
        BlockRequest waiting = new BlockRequest(session, wanted, deadline, answer);
        session.defer(waiting.deferral);
        session.wire().channel().eventLoop().execute(() -> {
            waiting.waiter.begin();
            if (engine.isReplica()) { // A concurrent role change has unblocked the other waiters and missed this one.
                waiters.abandon();
            }
        });
        return Reply.SILENT;
    }

    /** A blocked client. The first of an acknowledgement, the timeout, CLIENT UNBLOCK or a disconnect ends its wait. */
    private final class BlockRequest implements Suspension {
        private final Session session;
        private final Wanted wanted;
        private final Function<Reached, Reply> answer;
        private final Deferral deferral = new Deferral(this);
        private final AckWaiters.Waiter waiter;
        private final boolean hasTimeout;

        private BlockRequest(Session session, Wanted wanted, long deadline, Function<Reached, Reply> answer) {
            this.session = session;
            this.wanted = wanted;
            this.answer = answer;
            this.hasTimeout = deadline != Long.MAX_VALUE;
            this.waiter = replication.feeds().waiters().waiter(wanted, deadline, this::answer);
        }

        private void answer(Reached reached) {
            if (reached.equals(Reached.NO_PRIMARY)) {
                session.wire().complete(deferral, Waiters.ROLE_CHANGED, 0, true);
            } else {
                session.wire().complete(deferral, answer.apply(reached));
            }
        }

        @Override
        public boolean unblock(boolean withError) {
            if (!waiter.cancel()) {
                return false;
            }
            Reply now = answer.apply(replication.feeds().reached(wanted));
            session.wire().complete(deferral, withError ? Waiters.UNBLOCKED_BY_CLIENT : now);
            return true;
        }

        @Override
        public boolean hasTimeout() {
            return hasTimeout;
        }

        @Override
        public void abandon() {
            waiter.cancel();
        }
    }
}
