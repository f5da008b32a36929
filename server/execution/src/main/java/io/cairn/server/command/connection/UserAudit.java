package io.cairn.server.command.connection;

import io.cairn.server.acl.Users;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes the lines of the {@link AuditLog} for changes of users. They contain neither passwords nor their hashes.
 *
 * <p><i>Thread-safe.</i>
 */
final class UserAudit {
    /** The first characters of the rules that add or remove a password or a hash. */
    private static final String PASSWORD_RULES = "><#!";

    private UserAudit() {}

    static void changed(Session session, String user, List<byte[]> rules) {
        String shown = rules.stream()
                .map(rule -> rule.length > 0 && PASSWORD_RULES.indexOf(rule[0]) >= 0
                        ? (char) rule[0] + "(redacted)"
                        : new String(rule, StandardCharsets.UTF_8))
                .collect(Collectors.joining(" "));
        AuditLog.record(session, "ACL SETUSER target=" + AuditLog.text(user) + " rules=" + AuditLog.text(shown));
    }

    static void deleted(Session session, String user) {
        AuditLog.record(session, "ACL DELUSER target=" + AuditLog.text(user));
    }

    /** Runs ACL LOAD, and logs each user that differs afterwards, even if the command fails. */
    static void load(Session session, Users users, Runnable load) {
        Map<String, String> before = definitions(users);
        try {
            load.run();
        } finally {
            definitions(users).forEach((user, rules) -> {
                String former = before.remove(user);
                if (!rules.equals(former)) {
                    loaded(session, user, former == null ? "created" : "changed");
                }
            });
            before.keySet().forEach(user -> loaded(session, user, "deleted"));
        }
    }

    private static void loaded(Session session, String user, String result) {
        AuditLog.record(session, "ACL LOAD target=" + AuditLog.text(user) + " result=" + result);
    }

    private static Map<String, String> definitions(Users users) {
        Map<String, String> all = new TreeMap<>();
        users.all().forEach(account -> all.put(account.name(), String.valueOf(account.user())));
        return all;
    }
}
