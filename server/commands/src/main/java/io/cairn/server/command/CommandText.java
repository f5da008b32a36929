package io.cairn.server.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The documentation of a command that COMMAND returns. It is loaded from {@code commands.txt} on first use.
 *
 * <p><i>Immutable.</i>
 *
 * @param since the first version of Redis or Valkey that has the command
 * @param summary a one-sentence description
 * @param complexity the time complexity in big O notation
 * @param arguments names, types and options, in the syntax of {@code ArgumentDocs}; empty if there are none
 * @param tips the command tips of COMMAND INFO
 */
public record CommandText(String since, String summary, String complexity, String arguments, List<String> tips) {
    private static final String COMPLEXITY = "complexity: ";
    private static final String ARGUMENTS = "arguments: ";
    private static final String TIPS = "tips: ";

    /** Holder for lazy loading. */
    private static final class All {
        private static final Map<String, CommandText> BY_NAME = read();
    }

    /** Returns the documentation of a command or subcommand. */
    public static CommandText of(Command command) {
        CommandText text = All.BY_NAME.get(command.name());
        if (text == null) {
            throw new IllegalStateException("commands.txt has no entry for " + command.name());
        }
        return text;
    }

    private static Map<String, CommandText> read() {
        try (InputStream file = CommandText.class.getResourceAsStream("commands.txt")) {
            if (file == null) {
                throw new IllegalStateException("commands.txt is missing");
            }
            Map<String, CommandText> all = new HashMap<>();
            String name = "";
            for (String line : new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                if (line.startsWith("  ")) {
                    all.computeIfPresent(name, (of, text) -> text.with(line.strip()));
                } else if (!line.isEmpty() && line.charAt(0) != '#') {
                    int space = line.indexOf(' ');
                    name = line.substring(0, space);
                    all.put(name, new CommandText(line.substring(space + 1), "", "O(1)", "", List.of()));
                }
            }
            return Map.copyOf(all);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private CommandText with(String line) {
        if (line.startsWith(COMPLEXITY)) {
            return new CommandText(since, summary, line.substring(COMPLEXITY.length()), arguments, tips);
        }
        if (line.startsWith(ARGUMENTS)) {
            return new CommandText(since, summary, complexity, line.substring(ARGUMENTS.length()), tips);
        }
        if (line.startsWith(TIPS)) {
            return new CommandText(
                    since,
                    summary,
                    complexity,
                    arguments,
                    List.of(line.substring(TIPS.length()).split(" ")));
        }
        return new CommandText(since, line, complexity, arguments, tips);
    }
}
