package io.cairn.server.execution;

import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.acl.Denial;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request may run now. Otherwise it rejects the request or queues it in the session's transaction.
 *
 * <p>The checks run in the same order as in Redis. Clients can observe the order, because the first failed check
 * determines the error.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Admission {
    private static final Reply QUEUED = Reply.simple("QUEUED");
    private static final Reply NO_AUTH = Reply.error("NOAUTH Authentication required.");
    private static final Reply LOADING = Reply.error("LOADING Redis is loading the dataset in memory");
    private static final Reply NOT_IN_MULTI = Reply.error("ERR Command not allowed inside a transaction");
    private static final String NO_DEBUG = "ERR DEBUG command not allowed. If the enable-debug-command option is set to"
            + " \"local\", you can run it from a local connection, otherwise you need to set this option in the"
            + " configuration file, and then restart the server.";
    private static final String LISTENING =
            "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed" + " in this context";
    private static final String PLAIN_CODE = "ERR ";
    private static final int ECHOED_CHARS = 128;

    private final EngineContext context;
    private final Transactions transactions;
    private final Policy policy;
    private final boolean[] runsInMulti;
    private final boolean[] runsWhileListening;
    private final CommandTable.@Nullable Entry exec;
    private final CommandTable.@Nullable Entry ping;

    public Admission(CommandTable table, EngineContext context, Transactions transactions, Policy policy) {
        this.transactions = transactions;
        this.context = context;
        this.policy = policy;
        this.runsInMulti = marked(table, "exec", "discard", "multi", "watch", "quit", "reset");
        this.runsWhileListening = marked(
                table,
                "ping",
                "subscribe",
                "ssubscribe",
                "sunsubscribe",
                "psubscribe",
                "unsubscribe",
                "punsubscribe",
                "quit",
                "reset");
        exec = table.find("exec".getBytes(StandardCharsets.US_ASCII));
        ping = table.find("ping".getBytes(StandardCharsets.US_ASCII));
    }

    private static boolean[] marked(CommandTable table, String... names) {
        boolean[] marks = new boolean[table.all().size()];
        for (String name : names) {
            CommandTable.Entry entry = table.find(name.getBytes(StandardCharsets.US_ASCII));
            if (entry != null) {
                marks[entry.index()] = true;
            }
        }
        return marks;
    }

    /**
     * Returns the reply to a request that does not run now (an error or {@code QUEUED}), or null if it may run.
     *
     * @param batch an open batch
     */
    public @Nullable Reply answer(
            CommandBatch batch, Session session, CommandTable.@Nullable Entry entry, byte[][] args) {
        Reply refusal = malformed(entry, args);
        if (refusal == null && entry != null) {
            refusal = unauthorized(session, entry, args);
        }
        if (refusal == null && entry != null) {
            ClusterRouting router = policy.router();
            String elsewhere = router == null ? null : route(router, batch, session, entry, args);
            elsewhere = elsewhere == null ? redirect(session, entry) : elsewhere;
            if (elsewhere != null) {
                return transactions.redirected(session, entry == exec, elsewhere);
            }
        }
        if (refusal == null && entry != null) {
            refusal = forbidden(session, entry, args);
        }
        Transaction transaction = session.transaction();
        if (refusal != null) {
            if (entry == exec && refusal instanceof Reply.Error error) {
                return transactions.refused(session, withoutPlainCode(error.text()));
            }
            transaction.abort();
            return refusal;
        }
        if (transaction.isOpen() && entry != null && !runsInMulti[entry.index()]) {
            transaction.add(entry, args);
            return QUEUED;
        }
        return null;
    }

    /**
     * Whether a simple command passes the checks of {@link #answer} that depend on its arguments, except for its
     * cluster slot. Nothing is counted or logged.
     */
    boolean acceptsArguments(Session session, CommandTable.Entry entry, byte[][] args) {
        return entry.command().accepts(args.length)
                && session.denies(entry, args) == null
                && (!entry.is(Flag.DENYOOM) || policy.refusesSize(args) == null);
    }

    /** Whether the batch must commit before a request is admitted, because its deletions may make room for that request. */
    public boolean needsCommit(CommandBatch batch, CommandTable.@Nullable Entry entry) {
        return entry != null
                && (entry.is(Flag.DENYOOM) || entry.is(Flag.MAY_REPLICATE) || entry == exec)
                && batch.needs().uncommittedBytes() > 0
                && policy.refusesGrowth() != null;
    }

    /** Returns the {@code REDIRECT} error for a request that belongs on this replica's primary, or null. */
    public @Nullable String redirect(Session session, CommandTable.Entry entry) {
        if (!session.followsRedirects()) {
            return null;
        }
        boolean needsPrimary = transactions.any(session, entry, Flag.WRITE)
                || (!session.slots().isReadOnly() && transactions.any(session, entry, Flag.READONLY));
        return needsPrimary ? policy.redirect() : null;
    }

    /** A redirection may depend on whether a key exists. */
    private @Nullable String route(
            ClusterRouting router, CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        Dependency outer = batch.dependencies().switchTo(session.dependency());
        try {
            return router.refusesToAdmit(batch, session, entry, args, entry == exec);
        } finally {
            batch.dependencies().switchTo(outer);
        }
    }

    private @Nullable Reply malformed(CommandTable.@Nullable Entry entry, byte[][] args) {
        if (entry == null) {
            return unknown(args);
        }
        if (!entry.command().accepts(args.length)) {
            return Reply.error(
                    "ERR wrong number of arguments for '" + entry.command().name() + "' command");
        }
        if (entry.isContainer() && entry.command().handler() == null) {
            return Reply.error("ERR unknown subcommand '" + clipped(args[1]) + "'. Try "
                    + entry.command().name().toUpperCase(Locale.ROOT) + " HELP.");
        }
        return null;
    }

    private @Nullable Reply unauthorized(Session session, CommandTable.Entry entry, byte[][] args) {
        if (!session.isAuthenticated() && !entry.is(Flag.NO_AUTH)) {
            return NO_AUTH;
        }
        String suspension = policy.refusesUser(session);
        if (suspension != null && !entry.is(Flag.NO_AUTH)) {
            return Reply.error(suspension);
        }
        Denial denial = policy.denies(session, entry, args);
        if (denial != null) {
            return Reply.error("NOPERM " + denial.message(session.account().name()));
        }
        return session.transaction().isOpen() && entry.is(Flag.NO_MULTI) ? NOT_IN_MULTI : null;
    }

    private @Nullable Reply forbidden(Session session, CommandTable.Entry entry, byte[][] args) {
        Transaction transaction = session.transaction();
        if (needsMemory(transaction, entry)) {
            String reason = policy.refusesData(args);
            if (reason != null) {
                return Reply.error(reason);
            }
        }
        boolean writes = entry.is(Flag.WRITE) || (entry == exec && transaction.writes());
        if (writes) {
            boolean adds = entry.is(Flag.DENYOOM) || (entry == exec && transaction.needsMemory());
            String reason = adds ? context.writeError() : context.failure();
            if (reason == null) {
                reason = policy.refusesWrite(session);
            }
            if (reason != null) {
                return Reply.error(reason);
            }
        }
        String unwritable = entry == ping ? policy.refusesPing(session) : null;
        if (unwritable != null) {
            return Reply.error(unwritable);
        }
        if (session.kind() == Session.Kind.PUBSUB && session.isListening() && !runsWhileListening[entry.index()]) {
            return Reply.error("ERR Can't execute '" + entry.command().name() + LISTENING);
        }
        if (!entry.is(Flag.STALE) || (entry == exec && transaction.needsFreshData())) {
            String reason = policy.refusesStale();
            if (reason != null) {
                return Reply.error(reason);
            }
        }
        boolean isDebug = entry.is(Flag.ADMIN) && isDebug(entry);
        if (policy.isLoading() && (isDebug || !entry.is(Flag.LOADING))) { // DEBUG reads and modifies data
            return LOADING;
        }
        if (isDebug && !policy.allowsDebug(session)) {
            return Reply.error(NO_DEBUG);
        }
        return null;
    }

    private boolean needsMemory(Transaction transaction, CommandTable.Entry entry) {
        return entry.is(Flag.DENYOOM) || (entry == exec && transaction.needsMemory());
    }

    private static boolean isDebug(CommandTable.Entry entry) {
        return entry.command().name().equals("debug");
    }

    private static Reply unknown(byte[][] args) {
        StringBuilder echoed = new StringBuilder();
        for (int i = 1; i < args.length && echoed.length() < ECHOED_CHARS; i++) {
            String arg = text(args[i]);
            int remaining = ECHOED_CHARS - echoed.length();
            echoed.append('\'')
                    .append(arg, 0, Math.min(arg.length(), remaining))
                    .append("' ");
        }
        return Reply.error("ERR unknown command '" + clipped(args[0]) + "'"
                + (args.length > 1 ? ", with args beginning with: " + echoed : ""));
    }

    private static String withoutPlainCode(String error) {
        return error.startsWith(PLAIN_CODE) ? error.substring(PLAIN_CODE.length()) : error;
    }

    private static String clipped(byte[] word) {
        String text = text(word);
        return text.length() > ECHOED_CHARS ? text.substring(0, ECHOED_CHARS) : text;
    }

    private static String text(byte[] word) {
        return new String(word, 0, Math.min(word.length, 4 * ECHOED_CHARS), StandardCharsets.UTF_8);
    }
}
