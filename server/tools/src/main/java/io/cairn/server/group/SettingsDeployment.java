package io.cairn.server.group;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.join.Address;
import io.cairn.server.join.Rounds;
import io.cairn.server.settings.Setting;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The commands that give a group the shared settings of a configuration. They can be repeated. All of them use one
 * connection, which a primary closes when it steps down, so none reaches a replica unnoticed.
 *
 * @param deleted the names of the users that must not exist, unless the configuration defines them
 * @param selected the settings to apply; all others keep the values that the group has
 */
record SettingsDeployment(
        Configuration configuration, List<String> deleted, Predicate<Setting> selected, Console console) {
    /** Whether it has no command to run. */
    boolean isEmpty() {
        return userCommands().isEmpty()
                && Definitions.of(configuration).directives().keySet().stream().noneMatch(this::isApplied);
    }

    private boolean isApplied(Directive directive) {
        return configuration.origin(directive) != null && selected.test(Setting.directive(directive.name()));
    }

    void applyTo(Address primary, LoginOptions login) throws IOException {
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
        for (Directive directive : directives.filter(this::isApplied).toList()) {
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

    private void setUsers(ServerSession session) throws IOException {
        for (List<String> command : userCommands()) {
            call(session, command);
        }
    }

    private List<List<String>> userCommands() {
        Definitions definitions = Definitions.of(configuration);
        Predicate<String> isApplied =
                name -> !name.equals(definitions.replicationUser()) && selected.test(Setting.user(name));
        List<List<String>> commands = new ArrayList<>();
        definitions.users().forEach((name, rules) -> {
            if (isApplied.test(name)) {
                commands.add(Definitions.concat(List.of("ACL", "SETUSER", name), rules));
            }
        });
        deleted.stream()
                .map(Definitions::raw)
                .filter(name -> !definitions.users().containsKey(name) && isApplied.test(name))
                .forEach(name -> commands.add(List.of("ACL", "DELUSER", name)));
        return commands;
    }

    private static void call(ServerSession session, List<String> words) throws IOException {
        session.send(words.stream()
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new));
        session.receive();
    }
}
