package io.cairn.server.group;

import io.cairn.server.acl.Users;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The users and the shareable directives that a configuration defines. Names and rules have one character per byte, as in
 * the lines of a configuration.
 *
 * @param users the arguments of ACL SETUSER for each user
 */
record Definitions(Map<Directive, String> directives, Map<String, List<String>> users, String replicationUser) {
    static Definitions of(Configuration configuration) {
        Map<Directive, String> directives = new LinkedHashMap<>();
        Directives.ALL.stream()
                .filter(each -> each.shared() || each.equals(GroupDirectives.SHARE_SETTINGS))
                .filter(each -> configuration.origin(each) != null)
                .forEach(each -> directives.put(each, configuration.text(each)));
        String masteruser = configuration.text(Directives.MASTERUSER);
        return new Definitions(
                directives, usersOf(configuration), masteruser.isEmpty() ? Users.DEFAULT : raw(masteruser));
    }

    private static Map<String, List<String>> usersOf(Configuration configuration) {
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
        return users;
    }

    /** The settings that were added, changed or removed. A former replication user is new to the group, so it counts. */
    Set<Setting> changesSince(Definitions before) {
        Map<Setting, Object> old = before.values();
        Map<Setting, Object> now = values();
        Stream<Setting> edited = Stream.concat(old.keySet().stream(), now.keySet().stream())
                .filter(setting -> !Objects.equals(old.get(setting), now.get(setting)));
        return Stream.concat(edited, Stream.of(Setting.user(before.replicationUser)))
                .filter(setting -> !setting.equals(Setting.user(replicationUser)))
                .collect(Collectors.toSet());
    }

    private Map<Setting, Object> values() {
        Map<Setting, Object> values = new HashMap<>();
        directives.forEach((directive, value) -> values.put(Setting.directive(directive.name()), value));
        users.forEach((name, rules) -> values.put(Setting.user(name), rules));
        return values;
    }

    static String raw(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
