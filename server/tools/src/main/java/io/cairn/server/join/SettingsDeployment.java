package io.cairn.server.join;

import io.cairn.server.acl.Users;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.Login;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The commands that give a group the shared settings of a configuration. They can be repeated. All of them use one
 * connection, which a primary closes when it steps down, so none reaches a replica unnoticed.
 *
 * @param deleted the names of the users that must not exist, unless the configuration defines them
 */
record SettingsDeployment(Configuration configuration, List<String> deleted, Console console) {
    void applyTo(Address primary, Login login) throws IOException {
        try (ServerSession session = login.connect(primary.host(), primary.port())) {
            requireQuorum(primary, session);
            setDirectives(session, Stream.of(GroupDirectives.SHARE_SETTINGS));
            if (!InfoFields.parse(session.call("INFO", "cluster")).has("group_shared_settings")) {
                console.line("the group does not share its settings, so each node takes them from its files");
                return;
            }
            setDirectives(session, Directives.ALL.stream().filter(Directive::shared));
            setUsers(session);
            requireQuorum(primary, session);
            console.line("the group has the shared users and directives of the configuration");
        } catch (RefusedException e) {
            throw e.from(primary.toString());
        }
    }

    private static void requireQuorum(Address primary, ServerSession session) throws IOException {
        InfoFields info = InfoFields.parse(session.call("INFO", "replication", "cluster"));
        if (!info.isPrimary() || !info.text("quorum_state").matches("ok|") || info.has("group_settings_local")) {
            throw new Rounds.Pending(primary + " to replicate changes of settings");
        }
    }

    /** One command sets them all, because a new limit with the old eviction policy could delete keys. */
    private void setDirectives(ServerSession session, Stream<Directive> directives) throws IOException {
        List<String> command = new ArrayList<>(List.of("CONFIG", "SET"));
        for (Directive directive :
                directives.filter(each -> configuration.origin(each) != null).toList()) {
            String current =
                    Address.pairs(session, "CONFIG", "GET", directive.name()).get(directive.name());
            if (current != null && !current.equals(configuration.shown(directive))) {
                command.addAll(List.of(directive.name(), configuration.text(directive)));
            }
        }
        if (command.size() > 2) {
            session.call(command.toArray(String[]::new));
        }
    }

    /** Names and rules have one character per byte, as in the lines of a configuration. */
    private void setUsers(ServerSession session) throws IOException {
        Map<String, List<String>> users = new LinkedHashMap<>();
        String password = configuration.text(Directives.REQUIREPASS);
        configuration.userLines().forEach(line -> users.put(line.name(), concat(List.of("reset"), line.rules())));
        List<String> line = users.getOrDefault(Users.DEFAULT, List.of());
        boolean usesRequirepass = !password.isEmpty()
                && configuration.text(Directives.ACLFILE).isEmpty()
                && (line.isEmpty() || line.stream().anyMatch("nopass"::equalsIgnoreCase));
        if (usesRequirepass) {
            users.put(Users.DEFAULT, concat(line, List.of("resetpass", ">" + raw(password))));
        }
        String masteruser = configuration.text(Directives.MASTERUSER);
        String replicationUser = masteruser.isEmpty() ? Users.DEFAULT : raw(masteruser);
        for (Map.Entry<String, List<String>> user : users.entrySet()) {
            if (!user.getKey().equals(replicationUser)) {
                call(session, concat(List.of("ACL", "SETUSER", user.getKey()), user.getValue()));
            }
        }
        for (String name : deleted.stream().map(SettingsDeployment::raw).toList()) {
            if (!users.containsKey(name) && !name.equals(replicationUser)) {
                call(session, List.of("ACL", "DELUSER", name));
            }
        }
    }

    private static String raw(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static void call(ServerSession session, List<String> words) throws IOException {
        session.send(words.stream()
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new));
        session.receive();
    }
}
