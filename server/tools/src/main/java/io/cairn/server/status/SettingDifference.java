package io.cairn.server.status;

import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A shared user or directive that a node's files define differently, as GROUP SOURCES reports it. The names of the components
 * are the members of the JSON output.
 *
 * @param kind {@code user} or {@code directive}, or {@code error} if the name is the reason why nothing was compared
 * @param difference "only_in_group", "only_in_files" or "different"
 * @param saveCommand what writes the shared value to the files, or an empty string if the node has no file
 */
record SettingDifference(String kind, String name, String difference, String saveCommand) {
    private static final String ERROR = "error";
    private static final int MAX_NAMED = 20;

    /** Makes a node read its files again. It returns nothing to a user without the permission. */
    static List<SettingDifference> query(ServerSession session) throws IOException {
        session.send("GROUP", "SOURCES");
        List<SettingDifference> found = new ArrayList<>();
        try {
            for (Object element : session.receiveAll()) {
                List<String> fields = ((List<?>) element)
                        .stream()
                                .map(field -> new String((byte[]) field, StandardCharsets.UTF_8))
                                .toList();
                found.add(new SettingDifference(fields.get(0), fields.get(1), fields.get(2), fields.get(3)));
            }
        } catch (RefusedException e) {
            if (!e.error().startsWith("NOPERM")) {
                found.add(new SettingDifference(ERROR, e.error(), "", ""));
            }
        }
        return found;
    }

    /** What one warning is about, apart from the names. */
    private record Finding(String kind, String difference, String saveCommand, List<String> nodes) {}

    /** One warning for the settings that differ in the same way on the same nodes, which are given by their addresses. */
    static List<String> warnings(Map<String, List<SettingDifference>> byNode, boolean isGroup) {
        Map<SettingDifference, List<String>> nodes = new LinkedHashMap<>();
        byNode.forEach((node, differences) -> differences.forEach(
                each -> nodes.computeIfAbsent(each, key -> new ArrayList<>()).add(node)));
        Map<Finding, List<String>> names = new LinkedHashMap<>();
        nodes.forEach((each, where) -> names.computeIfAbsent(
                        new Finding(each.kind, each.difference, each.saveCommand, where), key -> new ArrayList<>())
                .add(each.name.replaceAll("\\p{Cc}", "?")));
        return names.entrySet().stream()
                .map(each -> warning(each.getKey(), each.getValue(), isGroup))
                .toList();
    }

    private static String warning(Finding finding, List<String> names, boolean isGroup) {
        String files = "the files of " + String.join(", ", finding.nodes);
        if (finding.kind.equals(ERROR)) {
            return "cannot compare " + files + " with the shared settings: " + names.get(0);
        }
        boolean isOne = names.size() == 1;
        String subject = "the " + finding.kind + (isOne ? " " : "s ")
                + String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMED)))
                + (names.size() > MAX_NAMED ? " and others, which GROUP SOURCES lists" : "");
        String group = isGroup ? "the group" : "the former group";
        String fact = switch (finding.difference) {
            case "only_in_group" -> files + " omit " + subject + ", which still " + (isOne ? "exists" : "exist");
            case "only_in_files" -> files + " define " + subject + ", which " + group + " does not have";
            default -> files + " are ignored for " + subject + ", because " + group + " has another definition";
        };
        String save = finding.saveCommand.isEmpty()
                ? "change the arguments"
                : "run " + finding.saveCommand + (finding.nodes.size() == 1 ? " on that node" : " on those nodes");
        return fact + "; to keep the value in effect, " + save + "; to apply the files, run GROUP RESET-SETTINGS "
                + finding.kind.toUpperCase(Locale.ROOT) + " " + (isOne ? names.get(0) : "NAME")
                + (isGroup ? " on the primary, which reads its own" : "");
    }
}
