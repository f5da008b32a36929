package io.cairn.bench.pages;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Generates the table in {@code docs/use/commands.md} that lists, by group, the commands newer than Redis 7.0. */
final class CommandPage {
    private static final String REDIS_7_0 = "7.0.99";

    private CommandPage() {}

    static String list(List<Command> commands) {
        Map<String, List<String>> groups = new TreeMap<>();
        commands.stream()
                .flatMap(command -> Stream.concat(
                        Stream.of(command), isNewer(command) ? Stream.of() : command.subcommands().stream()))
                .filter(CommandPage::isNewer)
                .sorted(Comparator.comparing(Command::name))
                .forEach(command -> groups.computeIfAbsent(command.group(), name -> new ArrayList<>())
                        .add(name(command)));
        StringBuilder table = new StringBuilder("\n| group | commands |\n|---|---|\n");
        groups.forEach((group, names) -> table.append("| ")
                .append(group)
                .append(" | ")
                .append(String.join(", ", names))
                .append(" |\n"));
        return table.append('\n').toString();
    }

    private static String name(Command command) {
        return command.name().toUpperCase(Locale.ROOT).replace('|', ' ') + " (" + since(command) + ")";
    }

    private static boolean isNewer(Command command) {
        return since(command).compareTo(REDIS_7_0) > 0;
    }

    private static String since(Command command) {
        return CommandText.of(command).since();
    }
}
