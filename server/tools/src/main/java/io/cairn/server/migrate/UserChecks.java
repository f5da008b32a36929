package io.cairn.server.migrate;

import io.cairn.server.cluster.settings.SettingsLimits;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that the targets admit the same users as the source, and no others. */
final class UserChecks {
    /** Defaults that only some releases list. */
    private static final Set<String> IMPLIED_RULES = Set.of("sanitize-payload", "resetchannels", "alldbs");

    private static final Set<String> UNRESTRICTED = Set.of("on", "~*", "&*", "+@all");
    private static final String COPY_LINE =
            "users are not replicated, so add its line of ACL LIST to the configuration there";

    private final Move move;
    private final Participant source;
    private final Findings findings;
    private final Map<String, String> sourceLines = new TreeMap<>(); // the rules by name, once they are needed

    UserChecks(Move move, Findings findings) {
        this.move = move;
        this.source = move.source();
        this.findings = findings;
    }

    void run() throws IOException {
        Map<String, Set<String>> before = users(source);
        checkRewrite(source, before);
        for (Participant target : move.targets()) {
            Map<String, Set<String>> after = users(target);
            checkRewrite(target, after);
            Set<String> names = new TreeSet<>(before.keySet());
            names.addAll(after.keySet());
            if (!fitsIntoGroup(target, before, after)) {
                return; // advice to copy the users would be wrong
            }
            for (String name : names) {
                compare(name, before.getOrDefault(name, Set.of()), target, after.getOrDefault(name, Set.of()));
            }
        }
    }

    /** Reports if the new group could not share the users that the target has, together with those that it still needs. */
    private boolean fitsIntoGroup(Participant target, Map<String, Set<String>> before, Map<String, Set<String>> after)
            throws IOException {
        if (!move.isToGroup() || !target.directive("group-share-settings").equals("yes")) {
            return true;
        }
        Map<String, Set<String>> shared = new TreeMap<>(before);
        shared.values().removeIf(rules -> !rules.contains("on"));
        shared.putAll(after);
        shared.remove("default");
        shared.remove(target.directive("masteruser"));
        long bytes = shared.entrySet().stream()
                .mapToLong(user -> SettingsLimits.bytes(user.getKey(), user.getValue()))
                .sum();
        String limit = SettingsLimits.exceededBy(shared.size(), bytes);
        if (limit != null) {
            findings.problem(
                    "the shared settings of the group would exceed " + limit,
                    "delete users, or start the targets with group-share-settings no");
        }
        return limit == null;
    }

    private void compare(String name, Set<String> before, Participant target, Set<String> after) throws IOException {
        String user = "the user " + name;
        if (before.contains("on") && !after.contains("on")) {
            findings.problem(user + " is missing or disabled on " + target, COPY_LINE);
            // Only the operator can decide to enable a disabled user, or to admit one without a password.
            if (after.isEmpty() && !before.contains("nopass")) {
                findings.fixes().copyUser(source, target, name, rulesInOrder(name));
            }
        } else if (before.contains("on") && !before.equals(after)) {
            findings.warning(user + " has other passwords or rules on " + target, "compare ACL LIST");
        } else if (!before.contains("on") && after.contains("on") && !isReplicationUser(name)) {
            findings.warning(
                    user + " is enabled on " + target + ", but " + (before.isEmpty() ? "missing" : "disabled") + " on "
                            + source,
                    "disable it there, unless that is intended");
        }
        boolean opens = isOpen(after) && (!isOpen(before) || (after.contains("+@all") && !before.contains("+@all")));
        if (name.equals("default") && opens) {
            findings.problem(
                    user + " lets clients without a password run commands on " + target + " that " + source
                            + " refuses them",
                    COPY_LINE);
        }
    }

    /** The targets need that user to replicate from each other. {@link AccessChecks} tests its logins. */
    private boolean isReplicationUser(String name) throws IOException {
        for (Participant target : move.targets()) {
            if (target.directive("masteruser").equals(name)) {
                return true;
            }
        }
        return false;
    }

    private List<String> rulesInOrder(String name) throws IOException {
        if (sourceLines.isEmpty()) {
            for (Object line : source.list("ACL", "LIST")) {
                String[] words = Participant.text(line).split(" ", 3);
                if (words.length == 3) {
                    sourceLines.put(words[1], words[2]);
                }
            }
        }
        return Stream.of(sourceLines.getOrDefault(name, "").split(" ", -1))
                .map(rule -> rule.replaceFirst("^(\\(?)alldbs(\\)?)$", "$1$2")) // only Valkey has this rule
                .filter(rule -> !rule.isEmpty())
                .toList();
    }

    private static boolean isOpen(Set<String> rules) {
        return rules.contains("on")
                && rules.contains("nopass")
                && rules.stream().anyMatch(rule -> rule.startsWith("+"));
    }

    /** Redis copies included users to its main file, and then refuses the duplicates. It does not reveal its includes. */
    private void checkRewrite(Participant server, Map<String, Set<String>> users) throws IOException {
        String file = server.info("server").text("config_file");
        if (!server.isCairn()
                && !file.isEmpty()
                && server.directive("aclfile").isEmpty()
                && hasUserLines(server, users)) {
            findings.warning(
                    "the migration runs CONFIG REWRITE on " + server
                            + ", which cannot restart afterwards if an included file or its command line defines a user",
                    "first move such user lines to " + file + " or an aclfile");
        }
    }

    /** Whether the users differ from what {@code requirepass} alone gives. */
    private static boolean hasUserLines(Participant server, Map<String, Set<String>> users) throws IOException {
        Set<String> rules = users.getOrDefault("default", Set.of());
        return users.size() > 1
                || !rules.containsAll(UNRESTRICTED)
                || rules.size() != UNRESTRICTED.size() + 1
                || rules.contains("nopass") != server.directive("requirepass").isEmpty();
    }

    private static Map<String, Set<String>> users(Participant server) throws IOException {
        Map<String, Set<String>> users = new TreeMap<>();
        for (Object line : server.list("ACL", "LIST")) {
            List<String> words = List.of(Participant.text(line).split(" ", -1));
            if (words.get(0).equals("user")) {
                users.put(
                        words.get(1),
                        words.stream()
                                .skip(2)
                                .filter(rule -> !IMPLIED_RULES.contains(rule))
                                .collect(Collectors.toSet()));
            }
        }
        return users;
    }
}
