package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.backup.storage.Checksums;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The model: a single server that keeps its changes across restarts. Each user has one password. */
final class OneServer {
    final Map<String, String> users = new TreeMap<>(Map.of(
            "default", Machine.INITIAL, "app", Machine.INITIAL, "former", Machine.INITIAL, "replica", Machine.INITIAL));
    final Set<String> keys = new TreeSet<>();
    String directive = "";

    private final Set<List<String>> issued = new LinkedHashSet<>();

    OneServer() {
        users.forEach((user, password) -> issued.add(List.of(user, password)));
    }

    /** Changes a user, or deletes it if the password is null. */
    void set(String user, @Nullable String password) {
        users.compute(user, (name, old) -> password);
        mention(user, password);
    }

    /** Notes a login that a file has, which must not work unless it is also {@link #set}. */
    void mention(String user, @Nullable String password) {
        if (password != null) {
            issued.add(List.of(user, password));
        }
    }

    /** Replaces the users with those of a file. {@code requirepass} stands in for a missing {@code default}. */
    void load(Map<String, String> hashes) {
        users.keySet().retainAll(Set.of("default"));
        issued.stream()
                .filter(login -> Checksums.of(login.get(1)).equals(hashes.get(login.get(0))))
                .forEach(login -> users.put(login.get(0), login.get(1)));
    }

    /** The users other than {@code default} that a file defines differently. */
    Set<String> differingUsers(Map<String, String> hashes) {
        Set<String> names = new TreeSet<>(users.keySet());
        names.addAll(hashes.keySet());
        names.removeIf(name -> name.equals("default")
                || (users.containsKey(name) && Checksums.of(users.get(name)).equals(hashes.get(name))));
        return names;
    }

    /** Compares a node with the model. It tries every login that has ever been valid or in a file. */
    void check(Deployment group, Machine node) throws IOException {
        checkLogins(group, node);
        checkData(group, node);
    }

    void checkLogins(Deployment group, Machine node) throws IOException {
        for (List<String> login : issued) {
            assertEquals(
                    login.get(1).equals(users.get(login.get(0))),
                    group.admits(node, login.get(0), login.get(1)),
                    "whether " + node + " admits " + login);
        }
        assertFalse(group.admits(node, "default", "anything"), node + " is open");
    }

    private void checkData(Deployment group, Machine node) throws IOException {
        assertEquals(
                List.of(Machine.DIRECTIVE, directive).toString(),
                group.reply(node, "CONFIG GET " + Machine.DIRECTIVE),
                "on " + node);
        String found = group.reply(node, "KEYS *");
        assertEquals(keys, Set.of(found.substring(1, found.length() - 1).split(", ", -1)), "the keys of " + node);
    }
}
