package io.cairn.server.command.connection;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.AclException;
import io.cairn.server.acl.Denial;
import io.cairn.server.acl.Rights;
import io.cairn.server.acl.User;
import io.cairn.server.acl.Users;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * ACL: creates, modifies and lists users, and shows the ACL log.
 *
 * <p><i>Thread-safe.</i>
 */
public final class AclCommands {
    private static final String NO_FILE =
            "ERR This Redis instance is not configured to use an ACL file. You may want to"
                    + " specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis"
                    + " configuration file set) in order to store users in the Redis configuration.";
    private static final String[] HELP = {
        "CAT [<category>]",
        "    List the command categories, or the commands in a category.",
        "DELUSER <username> [<username> ...]",
        "    Delete users and close their connections.",
        "DRYRUN <username> <command> [<arg> ...]",
        "    Check whether a user may run a command.",
        "GENPASS [<bits>]",
        "    Return a random password of <bits> bits (default: 256).",
        "GETUSER <username>",
        "    Describe a user.",
        "LIST",
        "    List the users in configuration file format.",
        "LOAD",
        "    Reload the users from the aclfile.",
        "LOG [<count>|RESET]",
        "    Show or clear the log of denied commands and failed authentications.",
        "SAVE",
        "    Save the users to the aclfile.",
        "SETUSER <username> <rule> [<rule> ...]",
        "    Create or modify a user.",
        "USERS",
        "    Return the names of the users.",
        "WHOAMI",
        "    Return the name of this connection's user.",
    };
    private static final int PASSWORD_BITS = 256;
    private static final int MAX_BITS = 4096;
    private static final long SHOWN_FAILURES = 10;

    private final Users users;
    private final Supplier<CommandTable> table;
    private final AccessLog log;
    private final SettingChanges changes;
    private final SecureRandom random = new SecureRandom();

    public AclCommands(Users users, Supplier<CommandTable> table, AccessLog log, SettingChanges changes) {
        this.changes = changes;
        this.users = users;
        this.table = table;
        this.log = log;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("acl")
                .group("server")
                .sub(open("cat", -2, this::categories))
                .sub(open("genpass", -2, this::password))
                .sub(open(
                        "whoami",
                        2,
                        call -> Reply.bulk(Session.of(call).account().name())))
                .sub(admin("users", 2, call -> names()))
                .sub(admin("list", 2, call -> list()))
                .sub(admin("getuser", 3, this::user))
                .sub(changing("setuser", -3, this::change).secrets((args, secret) -> {
                    for (int i = 2; i < args.length; i++) {
                        secret.accept(i);
                    }
                }))
                .sub(changing("deluser", -3, this::delete))
                .sub(admin("dryrun", -4, this::dryRun))
                .sub(admin("log", -2, this::log))
                .sub(admin("load", 2, this::load).flags(OFF_LOOP))
                .sub(admin("save", 2, this::save).flags(OFF_LOOP))
                .sub(Help.of("acl", "server", HELP))
                .build());
    }

    private static Command.Builder open(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(NOSCRIPT, LOADING, STALE).group("server");
    }

    private static Command.Builder admin(String name, int arity, Handler handler) {
        return open(name, arity, handler).flags(ADMIN);
    }

    private Command.Builder changing(String name, int arity, Handler handler) {
        Command.Builder command = admin(name, arity, handler);
        return changes.waitsForDisk() ? command.flags(OFF_LOOP) : command;
    }

    private static void requireAtMost(int count, Call call) {
        if (call.count() > count) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try ACL HELP.");
        }
    }

    private Reply categories(Call call) {
        requireAtMost(3, call);
        Set<String> categories = new TreeSet<>();
        table.get().all().forEach(entry -> categories.addAll(entry.command().categories()));
        if (call.count() == 2) {
            return Reply.array(categories.stream().map(Reply::bulk).toList());
        }
        String category = call.text(2).toLowerCase(Locale.ROOT);
        if (!categories.contains(category)) {
            throw new CommandException("ERR Unknown category '" + call.text(2) + "'");
        }
        return Reply.array(table.get().all().stream()
                .map(CommandTable.Entry::command)
                .filter(command -> command.categories().contains(category))
                .map(command -> Reply.bulk(command.name()))
                .toList());
    }

    private Reply password(Call call) {
        requireAtMost(3, call);
        long bits = call.count() == 3 ? call.integer(2) : PASSWORD_BITS;
        if (bits <= 0 || bits > MAX_BITS) {
            throw new CommandException("ERR ACL GENPASS argument must be the number of bits for the output password, a"
                    + " positive number up to " + MAX_BITS);
        }
        int digits = (int) (bits + 3) / 4;
        byte[] bytes = new byte[(digits + 1) / 2];
        random.nextBytes(bytes);
        return Reply.bulk(HexFormat.of().formatHex(bytes).substring(0, digits));
    }

    private Reply names() {
        return Reply.array(
                users.all().stream().map(account -> Reply.bulk(account.name())).toList());
    }

    private Reply list() {
        return Reply.array(
                users.all().stream().map(account -> Reply.bulk(account.line())).toList());
    }

    private Reply user(Call call) {
        Account account = users.find(call.text(2));
        User user = account == null ? null : account.user();
        return user == null ? Reply.NULL : new Reply.Pairs(UserDescription.of(user));
    }

    /** Performs an irreversible change only once, even if the transaction is retried. */
    private static int once(Call call, IntSupplier change) {
        Session session = Session.of(call);
        session.changesUsers(true);
        try {
            return session.transaction().once(call.args(), change);
        } catch (AclException e) {
            throw new CommandException("ERR " + e.reason());
        } finally {
            session.changesUsers(false);
        }
    }

    private static Reply once(Call call, Runnable change) {
        once(call, () -> {
            change.run();
            return 1;
        });
        return Reply.OK;
    }

    private Reply change(Call call) {
        List<byte[]> rules = List.of(call.args()).subList(3, call.count());
        return once(call, () -> {
            changes.checkUser(call.text(2), () -> users.withRules(call.arg(2), rules));
            changes.change(Session.of(call), List.of(Setting.user(call.text(2))), () -> {
                users.change(call.arg(2), rules);
                UserAudit.changed(Session.of(call), call.text(2), rules);
            });
        });
    }

    private Reply delete(Call call) {
        for (int i = 2; i < call.count(); i++) {
            if (call.text(i).equals(Users.DEFAULT)) {
                throw new CommandException("ERR The 'default' user cannot be removed");
            }
        }
        List<Setting> named = IntStream.range(2, call.count())
                .mapToObj(i -> Setting.user(call.text(i)))
                .toList();
        AtomicInteger deleted = new AtomicInteger();
        Runnable work = () -> named.forEach(user -> {
            if (users.delete(user.name())) {
                deleted.incrementAndGet();
                UserAudit.deleted(Session.of(call), user.name());
            }
        });
        return Reply.integer(once(call, () -> {
            named.forEach(user -> changes.checkUser(user.name(), () -> null));
            changes.change(Session.of(call), named, work);
            return deleted.get();
        }));
    }

    private Reply load(Call call) {
        requireFile();
        Session session = Session.of(call);
        return once(call, () -> UserAudit.load(session, users, () -> changes.loadUsers(session, users::load)));
    }

    private Reply save(Call call) {
        requireFile();
        return once(call, () -> changes.save(Session.of(call), true, users::save));
    }

    private void requireFile() {
        if (!users.haveFile()) {
            throw new CommandException(NO_FILE);
        }
    }

    private Reply dryRun(Call call) {
        Account account = users.find(call.text(2));
        if (account == null) {
            throw new CommandException("ERR User '" + call.text(2) + "' not found");
        }
        byte[][] args = Arrays.copyOfRange(call.args(), 3, call.count());
        CommandTable.Entry entry = table.get().find(args);
        if (entry == null || (entry.isContainer() && args.length > 1)) {
            throw new CommandException("ERR Command '" + call.text(3) + "' not found");
        }
        if (!entry.command().accepts(args.length)) {
            throw CommandException.arity(entry.command().name());
        }
        Rights limits = account.limits();
        Denial denial = limits == null ? null : limits.denies(entry, args);
        return denial == null ? Reply.OK : Reply.bulk(denial.explanation(account.name()));
    }

    private Reply log(Call call) {
        requireAtMost(3, call);
        if (call.count() == 3 && call.is(2, "reset")) {
            log.clear();
            return Reply.OK;
        }
        return log.last(call.count() == 3 ? call.integer(2) : SHOWN_FAILURES);
    }
}
