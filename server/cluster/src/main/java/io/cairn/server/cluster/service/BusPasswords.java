package io.cairn.server.cluster.service;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.PasswordHash;
import io.cairn.server.acl.User;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.login.BusHandshake;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The passwords of the bus, which are those of replication.
 *
 * <p><i>Thread-safe.</i>
 */
record BusPasswords(Configuration configuration, Users users) implements BusHandshake.Passwords {
    @Override
    public String user() {
        String name = configuration.text(Directives.MASTERUSER);
        return name.isEmpty() ? Users.DEFAULT : name;
    }

    /** {@code masterauth} counts only if the user has no password here, because it may be one that was revoked. */
    @Override
    public List<String> accepted() {
        List<String> current = hashes(user());
        return union(current.isEmpty() ? masterauth() : current, hashes(otherUser()));
    }

    /**
     * Nodes without replicas need no {@code masterauth}. The peer names its user before it has proved anything, and can test
     * guesses against each proof, so it chooses only among the users that this node's configuration names.
     */
    @Override
    public List<String> offered(String user) {
        return union(masterauth(), hashes(user.equals(otherUser()) ? user : user()));
    }

    private String otherUser() {
        String name = configuration.text(ClusterDirectives.BUS_OTHER_USER);
        return name.isEmpty() ? user() : name;
    }

    private static List<String> union(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    /** Returns whether clients need a password: for everything, or for more than a restricted {@code default} may do. */
    boolean areNeededByClients() {
        Account first = users.first();
        User user = definition(user());
        return !first.isOpen()
                || (first.limits() != null && user != null && !user.hashes().isEmpty());
    }

    private @Nullable User definition(String name) {
        Account account = users.find(name);
        return account == null ? null : account.user();
    }

    /** A disabled or suspended user has none. */
    private List<String> hashes(String name) {
        Account account = users.find(name);
        User user = account == null || account.isSuspended() ? null : account.user();
        return user == null || !user.isOn() ? List.of() : user.hashes();
    }

    /** It belongs to the replication user, and so is disabled with it. */
    private List<String> masterauth() {
        String password = configuration.text(Directives.MASTERAUTH);
        User user = definition(user());
        return password.isEmpty() || (user != null && !user.isOn())
                ? List.of()
                : List.of(PasswordHash.of(password.getBytes(StandardCharsets.UTF_8)));
    }
}
