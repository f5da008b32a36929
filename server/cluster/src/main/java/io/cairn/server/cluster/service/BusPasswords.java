package io.cairn.server.cluster.service;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.PasswordHash;
import io.cairn.server.acl.User;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.login.Login;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * The passwords of the bus, which are those of replication.
 *
 * <p><i>Thread-safe.</i>
 */
record BusPasswords(Configuration configuration, Users users) implements Login.Passwords {
    @Override
    public String user() {
        String name = configuration.text(Directives.MASTERUSER);
        return name.isEmpty() ? Users.DEFAULT : name;
    }

    /** {@code masterauth} counts only if the user has no password here, because it may be one that was revoked. */
    @Override
    public List<String> accepted() {
        List<String> current = hashes(user());
        return current.isEmpty() ? masterauth() : current;
    }

    /** Nodes without replicas need no {@code masterauth}, and the nodes may be changing to another {@code masteruser}. */
    @Override
    public List<String> offered(String user) {
        return Stream.concat(masterauth().stream(), hashes(user).stream())
                .distinct()
                .toList();
    }

    /** Returns whether clients need a password: for everything, or for more than a restricted {@code default} may do. */
    boolean areNeededByClients() {
        Account first = users.first();
        return !first.isOpen() || (first.limits() != null && !hashes(user()).isEmpty());
    }

    private List<String> hashes(String name) {
        Account account = users.find(name);
        User user = account == null ? null : account.user();
        return user == null ? List.of() : user.hashes();
    }

    private List<String> masterauth() {
        String password = configuration.text(Directives.MASTERAUTH);
        return password.isEmpty() ? List.of() : List.of(PasswordHash.of(password.getBytes(StandardCharsets.UTF_8)));
    }
}
