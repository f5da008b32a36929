package io.cairn.server.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The completion for zsh: one function for each command, named after its path. */
final class ZshCompletion {
    private ZshCompletion() {}

    static String text(CommandSpec root) {
        return Declarations.tree(root)
                .map(ZshCompletion::function)
                .collect(Collectors.joining("\n", "#compdef cairn\n\n", "\n_cairn \"$@\"\n"));
    }

    private static String function(CommandSpec command) {
        String name = "_" + command.qualifiedName("_");
        List<String> specs = new ArrayList<>();
        Declarations.options(command).forEach(option -> specs.addAll(specs(option)));
        List<CommandSpec> subcommands = Declarations.subcommands(command);
        if (subcommands.isEmpty()) {
            Declarations.parameters(command).forEach(parameter -> specs.add(spec(parameter)));
            return name + "() {\n    _arguments -S" + continued(specs.stream()) + "\n}\n";
        }
        specs.addAll(List.of("1: :->command", "*:: :->arguments"));
        // The first word is a subcommand or a value of the command's own parameter.
        String described = continued(Stream.concat(
                Declarations.parameters(command).stream().flatMap(parameter -> choices(parameter).stream()),
                subcommands.stream().map(each -> each.name() + ":" + Declarations.summary(each))));
        return name + "() {\n    local context state state_descr line\n    local -A opt_args\n"
                + "    local -a subcommands=(" + described + "\n    )\n"
                + "    _arguments" + continued(specs.stream()) + " && return\n"
                + "    case $state in\n"
                + "        command) _describe command subcommands ;;\n"
                + "        arguments) (( $+functions[" + name + "_$words[1]] )) && " + name + "_$words[1] ;;\n"
                + "    esac\n}\n";
    }

    private static String continued(Stream<String> words) {
        return words.map(word -> " \\\n        '" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining());
    }

    private static List<String> specs(OptionSpec option) {
        boolean hasValue = option.arity().max() > 0;
        String rest = "[" + escape(Declarations.description(option)) + "]" + (hasValue ? value(option) : "");
        return Stream.of(option.names())
                .map(name -> (option.isMultiValue() ? "*" : "")
                        + name
                        + (hasValue && name.startsWith("--") ? "=" : "")
                        + rest)
                .toList();
    }

    private static String spec(PositionalParamSpec parameter) {
        return (parameter.isMultiValue() ? "*" : parameter.arity().min() == 0 ? ":" : "") + value(parameter);
    }

    /** The message and the action that complete a value. */
    private static String value(ArgSpec argument) {
        String label = argument.paramLabel();
        List<String> choices = choices(argument);
        String action = " ";
        if (!choices.isEmpty()) {
            action = "(" + String.join(" ", choices) + ")";
        } else if (label.equals("DIR") || label.equals("ARCHIVE")) {
            action = "_files -/";
        } else if (label.equals("FILE") || argument.auxiliaryTypes()[0] == Path.class) {
            action = "_files";
        } else if (label.equals("HOST")) {
            action = "_hosts";
        }
        return ":" + escape(label) + ":" + action;
    }

    private static List<String> choices(ArgSpec argument) {
        List<String> choices = new ArrayList<>();
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(choice -> choices.add(choice.toLowerCase(Locale.ROOT)));
        }
        return choices;
    }

    private static String escape(String text) {
        return text.replaceAll("[\\\\\\[\\]:]", "\\\\$0");
    }
}
