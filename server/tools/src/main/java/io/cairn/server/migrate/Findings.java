package io.cairn.server.migrate;

import io.cairn.server.tool.Console;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Collects the results of the checks, and prints each only once, also if it applies to several targets. */
final class Findings {
    private final Console console;
    private final int targetCount;
    private final Pattern target;
    private final Fixes fixes = new Fixes();
    private final Set<String> reported = new HashSet<>();

    /** The lines that are not printed yet, by their text around the names of targets. */
    private final Map<List<String>, List<String>> pending = new LinkedHashMap<>();

    private int problems;
    private int warnings;
    private boolean hasProblems;

    Findings(Console console, List<String> targets) {
        this.console = console;
        targetCount = targets.size();
        target = Pattern.compile(
                targets.stream().map(Pattern::quote).collect(Collectors.joining("|", "(?<= )(?:", ")(?![0-9])")));
    }

    /** Reports something that prevents the migration. */
    void problem(String cause, String remedy) {
        hasProblems = true;
        add("problem: " + cause + "; " + remedy);
    }

    void warning(String cause, String remedy) {
        add("warning: " + cause + "; " + remedy);
    }

    void note(String text) {
        add("note: " + text);
    }

    /** The commands that {@link #printVerdict} suggests. */
    Fixes fixes() {
        return fixes;
    }

    boolean hasProblems() {
        return hasProblems;
    }

    private void add(String line) {
        if (reported.add(line)) {
            pending.computeIfAbsent(List.of(target.split(line, -1)), parts -> new ArrayList<>())
                    .add(line);
        }
    }

    /** Prints the new findings. */
    void print() {
        pending.forEach((parts, lines) -> {
            for (String line : merged(parts, lines)) {
                console.line(line);
                problems += line.startsWith("problem:") ? 1 : 0;
                warnings += line.startsWith("warning:") ? 1 : 0;
            }
        });
        pending.clear();
    }

    /** Merges lines that differ only in their targets. Lines about pairs stay separate unless all pairs are affected. */
    private List<String> merged(List<String> parts, List<String> lines) {
        boolean namesPairs =
                lines.stream().anyMatch(line -> Set.copyOf(targetsIn(line)).size() > 1);
        if (namesPairs && lines.size() < targetCount * (targetCount - 1)) {
            return lines;
        }
        StringBuilder text = new StringBuilder(parts.get(0));
        for (int i = 1; i < parts.size(); i++) {
            text.append(targetsAt(i - 1, lines)).append(parts.get(i));
        }
        return List.of(text.toString());
    }

    private List<String> targetsIn(String line) {
        return target.matcher(line).results().map(MatchResult::group).toList();
    }

    /** Describes the targets that otherwise equal lines name at one position. */
    private String targetsAt(int position, List<String> lines) {
        List<List<String>> named = lines.stream().map(this::targetsIn).toList();
        List<String> names =
                named.stream().map(each -> each.get(position)).distinct().toList();
        if (names.size() == 1) {
            return names.get(0);
        }
        if (named.stream().anyMatch(each -> !each.get(position).equals(each.get(0)))) {
            return "another target";
        }
        return names.size() == targetCount ? "each target" : "each of " + String.join(" and ", names);
    }

    /** Prints whether the migration may proceed, and the commands that correct findings. */
    void printVerdict() throws IOException {
        if (hasProblems) {
            console.line(
                    "the checks have failed with %s and %s", count(problems, "problem"), count(warnings, "warning"));
        } else {
            console.line("the checks have passed%s", warnings == 0 ? "" : " with " + count(warnings, "warning"));
        }
        List<String> commands = fixes.commands();
        if (!commands.isEmpty()) {
            console.line(
                    "these commands correct what needs neither a restart nor a decision; they log in with REDISCLI_AUTH:");
            commands.forEach(command -> console.line("  " + command));
        }
    }

    private static String count(int count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
