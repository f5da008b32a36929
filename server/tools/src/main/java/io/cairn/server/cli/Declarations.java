package io.cairn.server.cli;

import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The visible parts of a command's declaration, for the man pages and the completions. */
final class Declarations {
    private Declarations() {}

    /** A command, followed by all commands below it. */
    static Stream<CommandSpec> tree(CommandSpec command) {
        return Stream.concat(Stream.of(command), subcommands(command).stream().flatMap(Declarations::tree));
    }

    static List<CommandSpec> subcommands(CommandSpec command) {
        return command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .toList();
    }

    static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream().filter(option -> !option.hidden()).toList();
    }

    static List<PositionalParamSpec> parameters(CommandSpec command) {
        return command.positionalParameters().stream()
                .filter(parameter -> !parameter.hidden())
                .toList();
    }

    /** The first line of the description, without its final period. */
    static String summary(CommandSpec command) {
        return plain(command.usageMessage().description()[0]).replaceFirst("\\.$", "");
    }

    static String description(ArgSpec argument) {
        return plain(String.join(" ", argument.description())).replace('\n', ' ');
    }

    /** Expands {@code %n} and {@code %%}, since picocli treats all text as a format string. */
    static String plain(String text) {
        return text.replace("%n", "\n").replace("%%", "%");
    }
}
