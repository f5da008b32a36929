package io.cairn.bench.pages;

import io.cairn.server.command.Command;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Generates the table in {@code docs/reference/logged-commands.md} that shows how commands are written to the WAL. */
final class LoggedForms {
    private LoggedForms() {}

    static String table(List<Command> commands) {
        List<Command> all = new ArrayList<>();
        for (Command command : commands) {
            all.add(command);
            all.addAll(command.subcommands());
        }
        Map<String, List<String>> namesByForms = new LinkedHashMap<>();
        all.stream()
                .sorted(Comparator.comparing(Command::name))
                .filter(command -> !command.logged().isEmpty())
                .filter(command -> !command.logged().equals(List.of(Command.AS_CALLED)))
                .forEach(command -> namesByForms
                        .computeIfAbsent(forms(command), forms -> new ArrayList<>())
                        .add(command.name().toUpperCase(Locale.ROOT).replace('|', ' ')));
        StringBuilder table = new StringBuilder("\n| command | is logged as |\n|---|---|\n");
        namesByForms.forEach((forms, names) -> table.append("| ")
                .append(String.join(", ", names))
                .append(" | ")
                .append(forms)
                .append(" |\n"));
        return table.append("\nEvery other command that changes data is logged verbatim.\n\n")
                .toString();
    }

    private static String forms(Command command) {
        List<String> forms = new ArrayList<>();
        for (String form : command.logged()) {
            forms.add(
                    form.equals(Command.AS_CALLED)
                            ? form
                            : "`" + form.replace("|", "\\|").replace("unix-time-milliseconds", "unix-ms") + "`");
        }
        return String.join(", ", forms);
    }
}
