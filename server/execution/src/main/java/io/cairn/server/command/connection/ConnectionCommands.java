package io.cairn.server.command.connection;

import static io.cairn.server.command.Flag.ALLOW_BUSY;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.NO_AUTH;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Reply.addField;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.User;
import io.cairn.server.acl.Users;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Compatibility;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Modules;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Secrets;
import io.cairn.server.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * PING, ECHO, AUTH, HELLO, SELECT, RESET, QUIT.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ConnectionCommands {
    private static final Reply PONG = Reply.simple("PONG");
    private static final byte[] DEFAULT_USER = "default".getBytes(StandardCharsets.US_ASCII);
    private static final Flag[] LOGIN_FLAGS = {NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY};

    private final Users users;
    private final AccessLog log;
    private final Supplier<String> role;
    private final Supplier<String> zone;
    private final Consumer<Session> unsubscribe;

    /**
     * Creates the commands.
     *
     * @param role role of the node for HELLO, "master" or "replica"
     * @param zone availability zone of the node for HELLO, or an empty string
     * @param unsubscribe removes all subscriptions of a session
     */
    public ConnectionCommands(
            Users users, AccessLog log, Supplier<String> role, Supplier<String> zone, Consumer<Session> unsubscribe) {
        this.users = users;
        this.log = log;
        this.role = role;
        this.zone = zone;
        this.unsubscribe = unsubscribe;
    }

    /** The command definitions. */
    public List<Command> commands() {
        return List.of(
                Command.of("ping", -1, ConnectionCommands::ping)
                        .flags(FAST)
                        .group("connection")
                        .build(),
                Command.of("echo", 2, call -> Reply.bulk(call.arg(1)))
                        .flags(LOADING, STALE, FAST)
                        .group("connection")
                        .build(),
                Command.of("auth", -2, this::auth)
                        .flags(LOGIN_FLAGS)
                        .group("connection")
                        .secrets(Secrets.ALL)
                        .build(),
                Command.of("hello", -1, this::hello)
                        .flags(LOGIN_FLAGS)
                        .group("connection")
                        .secrets(Secrets.after("auth", 2))
                        .build(),
                Command.of("select", 2, ConnectionCommands::select)
                        .flags(LOADING, STALE, FAST)
                        .group("connection")
                        .build(),
                Command.of("reset", 1, this::reset)
                        .flags(LOGIN_FLAGS)
                        .group("connection")
                        .build(),
                Command.of("quit", -1, ConnectionCommands::quit)
                        .flags(LOGIN_FLAGS)
                        .group("connection")
                        .build());
    }

    private static Reply ping(Call call) {
        if (call.count() > 2) {
            throw CommandException.arity("ping");
        }
        if (call.caller() instanceof Session session && session.isListening()) {
            Reply text = Reply.bulk(call.count() == 1 ? new byte[0] : call.arg(1));
            return Reply.array(List.of(Reply.bulk("pong"), text));
        }
        return call.count() == 1 ? PONG : Reply.bulk(call.arg(1));
    }

    private Reply auth(Call call) {
        if (call.count() > 3) {
            throw CommandException.syntax();
        }
        User first = users.first().user();
        if (call.count() == 2
                && first != null
                && first.isOpen()
                && !users.first().isSuspended()) {
            throw new CommandException("ERR AUTH <password> called without any password configured for the default"
                    + " user. Are you sure your configuration is correct?");
        }
        byte[] user = call.count() == 2 ? DEFAULT_USER : call.arg(1);
        authenticate(call, user, call.arg(call.count() - 1));
        return Reply.OK;
    }

    private void authenticate(Call call, byte[] user, byte[] password) {
        String refusal = users.refusal(new String(user, StandardCharsets.UTF_8));
        if (refusal != null) {
            throw new CommandException(refusal);
        }
        Account account = users.login(user, password);
        if (account == null) {
            log.failedLogin(Session.of(call), call.text(0), new String(user, StandardCharsets.UTF_8));
            throw new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
        }
        Session.of(call).login(account);
    }

    private Reply hello(Call call) {
        Session session = Session.of(call);
        int protocol = session.protocol();
        int at = 1;
        if (call.count() > 1) {
            protocol = version(call);
            at = 2;
        }
        int name = 0;
        int user = 0;
        while (at < call.count()) {
            int more = call.count() - at - 1;
            if (call.is(at, "auth") && more >= 2) {
                user = at + 1;
                at += 3;
            } else if (call.is(at, "setname") && more >= 1) {
                name = at + 1;
                ClientCommands.requireName(call.arg(name));
                at += 2;
            } else {
                throw new CommandException("ERR Syntax error in HELLO option '" + call.text(at) + "'");
            }
        }
        if (user > 0) { // only when all options are valid, and only the last AUTH
            authenticate(call, call.arg(user), call.arg(user + 1));
        }
        if (!session.isAuthenticated()) {
            throw new CommandException("NOAUTH HELLO must be called with the client already authenticated, otherwise"
                    + " the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select"
                    + " the RESP protocol version at the same time");
        }
        if (name > 0) {
            session.name(call.text(name));
        }
        session.protocol(protocol);
        return helloReply(session, call.batch().hasSlots());
    }

    private static int version(Call call) {
        long version = io.cairn.server.command.Numbers.parseLongOr(call.arg(1), Long.MIN_VALUE);
        if (version == Long.MIN_VALUE) {
            throw new CommandException("ERR Protocol version is not an integer or out of range");
        }
        if (version != 2 && version != 3) {
            throw new CommandException("NOPROTO unsupported protocol version");
        }
        return (int) version;
    }

    private Reply helloReply(Session session, boolean inCluster) {
        List<Reply> pairs = new ArrayList<>();
        addField(pairs, "server", Reply.bulk("redis"));
        addField(pairs, "version", Reply.bulk(Compatibility.VERSION));
        addField(pairs, "proto", Reply.integer(session.protocol()));
        addField(pairs, "id", Reply.integer(session.id()));
        addField(pairs, "mode", Reply.bulk(inCluster ? "cluster" : "standalone"));
        addField(pairs, "role", Reply.bulk(role.get()));
        addField(pairs, "modules", Modules.list());
        String ownZone = zone.get();
        if (!ownZone.isEmpty()) {
            addField(pairs, "availability_zone", Reply.bulk(ownZone.getBytes(StandardCharsets.UTF_8)));
        }
        return new Reply.Pairs(pairs);
    }

    private static Reply select(Call call) {
        long db = call.integer(1);
        if (db != (int) db) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + Integer.MIN_VALUE + " and " + Integer.MAX_VALUE);
        }
        if (db != 0 && call.batch().hasSlots()) {
            throw new CommandException("ERR SELECT is not allowed in cluster mode");
        }
        if (db < 0 || db >= call.batch().databases()) {
            throw new CommandException("ERR DB index is out of range");
        }
        Session.of(call).db((int) db);
        return Reply.OK;
    }

    private Reply reset(Call call) {
        unsubscribe.accept(Session.of(call));
        Session.of(call).reset(users.first());
        return Reply.simple("RESET");
    }

    private static Reply quit(Call call) {
        Session.of(call).closeAfterReply();
        return Reply.OK;
    }
}
