package io.cairn.server.monitoring;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Rights;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.stats.Counters;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * HTTP basic authentication (RFC 7617) against the ACL users. A user may read a page if the ACL allows the commands
 * that return the same information. Every request is checked, so a change to a user applies immediately.
 *
 * <p>Users with {@code nopass} are refused. Otherwise the unmodified {@code default} user would admit everybody.
 *
 * <p><i>Thread-safe.</i>
 */
final class Login {
    private static final String SCHEME = "Basic ";

    private final Users users;
    private final Supplier<CommandTable> table;
    private final Counters counters;

    Login(Users users, Supplier<CommandTable> table, Counters counters) {
        this.users = users;
        this.table = table;
        this.counters = counters;
    }

    /**
     * Returns the response that refuses a request, or null if it is allowed.
     *
     * @param authorization the Authorization header; empty if there is none
     * @param commands the commands that the user must be allowed to run, as ACL rules name them
     */
    @Nullable
    Page refusal(String authorization, List<String> commands) {
        if (authorization.isEmpty()) {
            return Page.text(401, "authentication required: send the name and password of an ACL user");
        }
        Account account = account(authorization);
        if (account == null || account.isOpen()) {
            counters.failedLogins.increment();
            return Page.text(401, "invalid user name or password: use an enabled ACL user that has a password");
        }
        Rights limits = account.limits();
        for (String command : commands) {
            if (limits != null && !allows(limits, command)) {
                counters.deniedCommands.increment();
                return Page.text(
                        403,
                        "this user may not run " + command.replace('|', ' ').toUpperCase(Locale.ROOT)
                                + ": add the ACL rule +" + command);
            }
        }
        return null;
    }

    /** The user that the header authenticates; null if the header is malformed or the password is wrong. */
    private @Nullable Account account(String authorization) {
        if (!authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return null;
        }
        byte[] pair;
        try {
            pair = Base64.getDecoder()
                    .decode(authorization.substring(SCHEME.length()).strip());
        } catch (IllegalArgumentException e) {
            return null;
        }
        int colon = new String(pair, StandardCharsets.ISO_8859_1).indexOf(':');
        return colon < 0
                ? null
                : users.login(Arrays.copyOf(pair, colon), Arrays.copyOfRange(pair, colon + 1, pair.length));
    }

    /** Looks the command up by its declared name, which {@code rename-command} does not change. */
    private boolean allows(Rights limits, String command) {
        byte[][] args = Arrays.stream(command.split("\\|"))
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        return table.get().all().stream()
                .anyMatch(entry -> entry.command().name().equals(command) && limits.denies(entry, args) == null);
    }
}
