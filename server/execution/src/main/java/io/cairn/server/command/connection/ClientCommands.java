package io.cairn.server.command.connection;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.ALLOW_BUSY;
import static io.cairn.server.command.Flag.EXCLUSIVE;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.command.Timeouts;
import io.cairn.server.execution.Pause;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * CLIENT: lists, names, configures, pauses and kills clients.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ClientCommands {
    private static final byte[] NO_BYTES = new byte[0];
    private static final String[] HELP = {
        "CAPA <option> [<option> ...]",
        "    Declare client capabilities. REDIRECT: a replica may redirect the client to its primary.",
        "CACHING (YES|NO)",
        "    Enable or disable tracking of the next command's keys, in OPTIN or OPTOUT mode.",
        "GETREDIR",
        "    Return the id of the client that receives invalidations; -1 without TRACKING, 0 without REDIRECT.",
        "GETNAME",
        "    Return what SETNAME has set.",
        "ID",
        "    Return the number that identifies this connection in LIST, KILL and UNBLOCK.",
        "IMPORT-SOURCE (ON|OFF)",
        "    Let this connection read and modify expired keys; requires import-mode yes.",
        "INFO",
        "    Describe this connection.",
        "KILL <ip:port>",
        "    Disconnect the client that has this remote address.",
        "KILL <option> <value> [<option> <value> [...]]",
        "    Kill clients that match all filters: ID <id> [<id> ...], ADDR and LADDR (ip:port), IP, DB, NAME, LIB-NAME,",
        "    LIB-VER, TYPE (NORMAL|MASTER|REPLICA|PUBSUB), USER, FLAGS, CAPA, each negated by the prefix NOT-;",
        "    MAXAGE and IDLE (minimum seconds); SKIPME (YES|NO) to skip this connection (default: yes).",
        "LIST [<option> <value> [...]]",
        "    List all connections, or those that match the filters of KILL.",
        "NO-EVICT (ON|OFF)",
        "    Evict this connection only if no other connection uses much memory.",
        "NO-TOUCH (ON|OFF)",
        "    Do not update the access statistics of keys for this connection's commands.",
        "PAUSE <timeout> [WRITE|ALL]",
        "    Suspend all clients, or only writes, for <timeout> milliseconds.",
        "REPLY (ON|OFF|SKIP)",
        "    Control the replies to this connection.",
        "SETINFO (LIB-NAME|LIB-VER) <value>",
        "    Set the name or version of the client library, which CLIENT LIST shows.",
        "SETNAME <name>",
        "    Name this connection.",
        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [PREFIX <prefix> ...]] [OPTIN] [OPTOUT] [NOLOOP]",
        "    Send this connection invalidation messages when keys that it has read are modified.",
        "TRACKINGINFO",
        "    Return the tracking settings of this connection.",
        "UNBLOCK <clientid> [TIMEOUT|ERROR]",
        "    Unblock a blocked client with a timeout or an error.",
        "UNPAUSE",
        "    Resume paused clients.",
    };

    private final Sessions sessions;
    private final Predicate<String> isUser;
    private final Pause pause;
    private final LongSupplier maxTrackedKeys;

    /**
     * Creates the command.
     *
     * @param maxTrackedKeys maximum number of tracked keys per client; 0 means no limit
     */
    public ClientCommands(Sessions sessions, Predicate<String> isUser, Pause pause, LongSupplier maxTrackedKeys) {
        this.isUser = isUser;
        this.maxTrackedKeys = maxTrackedKeys;
        this.sessions = sessions;
        this.pause = pause;
    }

    /** The command definition. */
    public List<Command> commands() {
        Command.Builder client = Command.container("client")
                .group("connection")
                .sub(own("id", 2, call -> Reply.integer(Session.of(call).id())))
                .sub(own("getname", 2, ClientCommands::name))
                .sub(own("setname", 3, ClientCommands::rename))
                .sub(own("setinfo", 4, ClientCommands::info))
                .sub(own("capa", -3, ClientCommands::capabilities).flags(ALLOW_BUSY))
                .sub(own("import-source", 3, ClientCommands::importSource))
                .sub(own("reply", 3, ClientCommands::reply))
                .sub(own("info", 2, call -> text(call, List.of(Session.of(call)), false)))
                .sub(admin("list", -2, this::list))
                .sub(admin("kill", -3, this::kill))
                .sub(admin("no-evict", 3, ClientCommands::noEvict))
                .sub(own("no-touch", 3, ClientCommands::noTouch))
                .sub(admin("pause", -3, this::pause)
                        .flags(EXCLUSIVE)) // earlier commands are committed before the reply
                .sub(admin("unblock", -3, this::unblock))
                .sub(admin("unpause", 2, this::unpause))
                .sub(Help.of("client", "connection", HELP));
        new TrackingCommands(sessions, maxTrackedKeys).add(client);
        return List.of(client.build());
    }

    private static Command.Builder own(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(NOSCRIPT, LOADING, STALE).group("connection");
    }

    private static Command.Builder admin(String name, int arity, Handler handler) {
        return own(name, arity, handler).flags(ADMIN);
    }

    private static Reply name(Call call) {
        String name = Session.of(call).name();
        return name.isEmpty() ? Reply.NULL : Reply.bulk(name);
    }

    private static Reply rename(Call call) {
        requireName(call.arg(2));
        Session.of(call).name(call.text(2));
        return Reply.OK;
    }

    static void requireName(byte[] name) {
        requirePrintable(name, "Client names");
    }

    private static void requirePrintable(byte[] value, String what) {
        for (byte c : value) {
            if (c < '!' || c > '~') {
                throw new CommandException("ERR " + what + " cannot contain spaces, newlines or special characters.");
            }
        }
    }

    private static Reply info(Call call) {
        if (!call.is(2, "lib-name") && !call.is(2, "lib-ver")) {
            throw new CommandException("ERR Unrecognized option '" + call.text(2) + "'");
        }
        requirePrintable(call.arg(3), call.text(2));
        if (call.is(2, "lib-name")) {
            Session.of(call).libraryName(call.text(3));
        } else {
            Session.of(call).libraryVersion(call.text(3));
        }
        return Reply.OK;
    }

    /** Unknown capabilities are ignored. */
    private static Reply capabilities(Call call) {
        for (int i = 2; i < call.count(); i++) {
            if (call.is(i, "redirect")) {
                Session.of(call).followRedirects();
            }
        }
        return Reply.OK;
    }

    private static Reply importSource(Call call) {
        boolean isOn = call.is(2, "on");
        if (!call.is(2, "off") && !call.batch().settings().importMode()) {
            throw new CommandException("ERR Server is not in import mode");
        }
        if (!isOn && !call.is(2, "off")) {
            throw CommandException.syntax();
        }
        Session.of(call).importSource(isOn);
        return Reply.OK;
    }

    private static Reply reply(Call call) {
        Session session = Session.of(call);
        if (call.is(2, "on")) {
            session.replies(Session.Replies.ON);
            return Reply.OK;
        }
        if (call.is(2, "off")) {
            session.replies(Session.Replies.OFF);
        } else if (call.is(2, "skip")) {
            if (session.replies() != Session.Replies.OFF) {
                session.replies(Session.Replies.SKIP_THIS);
            }
        } else {
            throw CommandException.syntax();
        }
        return Reply.SILENT;
    }

    private static Reply noEvict(Call call) {
        if (!call.is(2, "on") && !call.is(2, "off")) {
            throw CommandException.syntax();
        }
        Session.of(call).noEvict(call.is(2, "on"));
        return Reply.OK;
    }

    private static Reply noTouch(Call call) {
        if (!call.is(2, "on") && !call.is(2, "off")) {
            throw CommandException.syntax();
        }
        Session.of(call).noTouch(call.is(2, "on"));
        return Reply.OK;
    }

    private Reply pause(Call call) {
        boolean all = true;
        requireAtMostFourArguments(call);
        if (call.count() == 4) {
            all = call.is(3, "all");
            if (!all && !call.is(3, "write")) {
                throw new CommandException("ERR CLIENT PAUSE mode must be WRITE or ALL");
            }
        }
        pause.begin(call.batch().clock().monotonicMillis() + Timeouts.millis(call, 2), all);
        return Reply.OK;
    }

    private static void requireAtMostFourArguments(Call call) {
        if (call.count() > 4) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try CLIENT HELP.");
        }
    }

    private Reply unpause(Call call) {
        pause.end();
        return Reply.OK;
    }

    private Reply list(Call call) {
        if (call.count() > 3 && call.is(2, "id") && Numbers.parseLongOr(call.arg(3), -1) < 0) {
            throw new CommandException("ERR Invalid client ID");
        }
        Predicate<Session> wanted = ClientFilter.parse(call, isUser, false);
        return text(call, sessions.all().stream().filter(wanted).toList(), true);
    }

    private static Reply text(Call call, List<Session> listed, boolean forList) {
        long now = call.batch().clock().monotonicMillis();
        StringBuilder text = new StringBuilder();
        for (Session session : listed) {
            text.append(ClientLine.of(session, now)).append('\n');
        }
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        return new Reply.Verbatim("txt", listed.isEmpty() && forList ? NO_BYTES : bytes);
    }

    private Reply unblock(Call call) {
        requireAtMostFourArguments(call);
        boolean withError = call.count() == 4 && call.is(3, "error");
        if (call.count() == 4 && !withError && !call.is(3, "timeout")) {
            throw new CommandException("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        long id = call.integer(2);
        return Reply.integer(Session.of(call).transaction().once(call.args(), () -> {
            Session session = sessions.find(id);
            return session != null && session.unblock(withError) ? 1 : 0;
        }));
    }

    private Reply kill(Call call) {
        if (call.count() == 3) {
            String address = call.text(2);
            int killed = kill(call, session -> session.address().equals(address));
            if (killed == 0) {
                throw new CommandException("ERR No such client");
            }
            return Reply.OK;
        }
        return Reply.integer(kill(call, ClientFilter.parse(call, isUser, true)));
    }

    private int kill(Call call, Predicate<Session> wanted) {
        Session self = Session.of(call);
        return self.transaction().once(call.args(), () -> kill(self, wanted));
    }

    private int kill(Session self, Predicate<Session> wanted) {
        int killed = 0;
        for (Session session : sessions.all()) {
            if (!wanted.test(session)) {
                continue;
            }
            killed++;
            if (session == self) {
                session.closeAfterReply();
            } else {
                sessions.remove(session); // immediately, because its event loop may be busy
                session.cancelWait(); // it must not be served any more
                session.wire().kill();
            }
        }
        return killed;
    }
}
