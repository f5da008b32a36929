package io.cairn.server.monitoring;

import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Account;
import io.cairn.server.acl.Denial;
import io.cairn.server.acl.Rights;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * HTTP basic authentication (RFC 7617) against the ACL users. A user may read a page if the ACL allows the commands
 * that return the same information. Every request is checked, so a change to a user applies immediately. Failures
 * appear in the ACL log like those of other clients.
 *
 * <p>Users with {@code nopass} are refused. Otherwise the unmodified {@code default} user would admit everybody.
 *
 * <p><i>Thread-safe.</i>
 */
final class HttpLogin {
    private static final String SCHEME = "Basic ";

    private final Users users;
    private final Supplier<CommandTable> table;
    private final AccessLog log;
    private final Clock clock;

    HttpLogin(Users users, Supplier<CommandTable> table, AccessLog log, Clock clock) {
        this.users = users;
        this.table = table;
        this.log = log;
        this.clock = clock;
    }

    /** Whether a client that has not logged in may run the commands. */
    boolean isOpenFor(List<String> commands) {
        Account anybody = users.first();
        return anybody.isOpen() && commands.stream().allMatch(command -> denial(anybody, command) == null);
    }

    /**
     * Returns the response that refuses a request, or null if it is allowed.
     *
     * @param commands the commands that the user must be allowed to run, as ACL rules name them
     */
    @Nullable
    Page refusal(Visitor visitor, List<String> commands) {
        if (visitor.authorization().isEmpty()) {
            return Page.text(401, "authentication required: send the name and password of an ACL user");
        }
        Session session = Session.ofHttpRequest(
                visitor.address(), visitor.localAddress(), clock.monotonicMillis(), users.first());
        byte[] pair = pair(visitor.authorization());
        int colon = new String(pair, StandardCharsets.ISO_8859_1).indexOf(':');
        byte[] name = Arrays.copyOf(pair, Math.max(0, colon));
        Account account = colon < 0 ? null : users.login(name, Arrays.copyOfRange(pair, colon + 1, pair.length));
        if (account == null || account.isOpen()) {
            log.failedLogin(session, "AUTH", new String(name, StandardCharsets.UTF_8));
            return Page.text(401, "invalid user name or password: use an enabled ACL user that has a password");
        }
        session.login(account);
        for (String command : commands) {
            Denial denial = denial(account, command);
            if (denial != null) {
                log.denied(session, denial);
                return Page.text(
                        403,
                        "this user may not run " + command.replace('|', ' ').toUpperCase(Locale.ROOT)
                                + ": add the ACL rule +" + command);
            }
        }
        return null;
    }

    /** The {@code user:password} of a header; empty if the header is malformed. */
    private static byte[] pair(String authorization) {
        if (!authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return new byte[0];
        }
        try {
            return Base64.getDecoder()
                    .decode(authorization.substring(SCHEME.length()).strip());
        } catch (IllegalArgumentException e) {
            return new byte[0];
        }
    }

    /** Looks the command up by its declared name, which {@code rename-command} does not change. */
    private @Nullable Denial denial(Account account, String command) {
        Rights limits = account.limits();
        if (limits == null) {
            return null;
        }
        byte[][] args = Arrays.stream(command.split("\\|"))
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        for (CommandTable.Entry entry : table.get().all()) {
            if (entry.command().name().equals(command)) {
                return limits.denies(entry, args);
            }
        }
        return new Denial(Denial.Reason.COMMAND, command.getBytes(StandardCharsets.US_ASCII), 0);
    }
}
