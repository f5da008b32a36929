package io.cairn.server.migrate;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The shell commands that correct findings. They contain neither passwords nor their hashes. */
final class Fixes {
    private final Configuration known = new Configuration();
    private final Map<Participant, Changes> servers = new LinkedHashMap<>();

    /** The values of directives and the rules of users, by name and in the syntax of the shell. */
    private record Changes(Map<String, String> directives, Map<String, String> users) {}

    private Changes of(Participant server) {
        return servers.computeIfAbsent(server, key -> new Changes(new TreeMap<>(), new TreeMap<>()));
    }

    /** Sets a directive, unless that needs a restart. */
    void set(Participant server, String name, String value) {
        Directive directive = known.find(name);
        if (directive != null && directive.mutable()) {
            of(server).directives().put(name, quoted(value));
        }
    }

    /** Lets a replica log in as {@code default}, if this command does so with the same password on both servers. */
    void logIn(Participant replica, Participant primary) throws IOException {
        List<String> login = primary.address().login().credentials();
        if (login.size() == 1
                && login.equals(replica.address().login().credentials())
                && replica.directive("masteruser").isEmpty()) {
            of(replica).directives().put("masterauth", "\"${REDISCLI_AUTH:?}\"");
        }
    }

    /**
     * Defines a user with the rules that it has on the source, from which the shell fetches the hashes. It does nothing if
     * the servers need different passwords, because there is only one REDISCLI_AUTH.
     */
    void copyUser(Participant source, Participant target, String name, List<String> rules) throws IOException {
        List<String> from = source.address().login().credentials();
        List<String> to = target.address().login().credentials();
        if (!from.isEmpty() && !to.isEmpty() && !from.get(from.size() - 1).equals(to.get(to.size() - 1))) {
            return;
        }
        String text = rules.stream()
                .filter(rule -> !rule.startsWith("#"))
                .map(Fixes::quoted)
                .collect(Collectors.joining(" "));
        if (rules.stream().anyMatch(rule -> rule.startsWith("#"))) {
            // If no hash arrives, an invalid rule makes ACL SETUSER fail instead of creating an unusable user.
            text += " $(" + client(source) + " ACL GETUSER " + quoted(name) + " | sed -En 's/^[0-9a-f]{64}$/#&/p'"
                    + " | grep . || echo cannot-read-the-passwords)";
        }
        of(target).users().put(name, text);
    }

    List<String> commands() throws IOException {
        List<String> commands = new ArrayList<>();
        for (Map.Entry<Participant, Changes> entry : servers.entrySet()) {
            Participant server = entry.getKey();
            Changes changes = entry.getValue();
            String client = client(server);
            if (!changes.directives().isEmpty()) {
                StringBuilder set = new StringBuilder(client + " CONFIG SET");
                changes.directives()
                        .forEach((name, value) ->
                                set.append(' ').append(name).append(' ').append(value));
                commands.add(set.toString());
            }
            changes.users()
                    .forEach(
                            (name, rules) -> commands.add(client + " ACL SETUSER " + quoted(name) + " reset " + rules));
            if (!changes.users().isEmpty() && !server.directive("aclfile").isEmpty()) {
                commands.add(client + " ACL SAVE");
            }
            // Redis may duplicate included users, and a replica would save its role. The cut-over saves both later.
            if (server.isCairn()
                    && server.state().isPrimary()
                    && !server.info("server").text("config_file").isEmpty()) {
                commands.add(client + " CONFIG REWRITE");
            }
        }
        return commands;
    }

    private static String client(Participant server) throws IOException {
        ServerAddress address = server.address();
        List<String> words =
                new ArrayList<>(List.of("redis-cli", "-h", address.host(), "-p", Integer.toString(address.port())));
        words.addAll(address.login().publicOptions());
        return words.stream().map(Fixes::quoted).collect(Collectors.joining(" "));
    }

    private static String quoted(String word) {
        return word.matches("[\\w.:/@+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
