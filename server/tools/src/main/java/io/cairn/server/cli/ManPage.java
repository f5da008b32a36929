package io.cairn.server.cli;

import io.cairn.server.Version;
import io.cairn.server.tool.CommandLines;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The man page of one command, in the macros of man(7). */
final class ManPage {
    private final CommandSpec command;
    private final StringBuilder page = new StringBuilder();

    private ManPage(CommandSpec command) {
        this.command = command;
    }

    static String text(CommandSpec command) {
        return new ManPage(command).render();
    }

    private String render() {
        String name = command.qualifiedName("-");
        UsageMessageSpec usage = command.usageMessage();
        String summary = Declarations.summary(command);
        macro(".TH " + name.toUpperCase(Locale.ROOT) + " 1 \"\" \"Cairn " + Version.text() + "\" \"Cairn Manual\"");
        macro(".nh\n.ad l\n.SH NAME");
        text(name + " - " + summary.substring(0, 1).toLowerCase(Locale.ROOT) + summary.substring(1));
        macro(".SH SYNOPSIS");
        Help help = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF));
        (usage.customSynopsis().length == 0 ? help.abbreviatedSynopsis() : help.customSynopsis())
                .lines()
                .forEach(this::paragraph);
        macro(".SH DESCRIPTION");
        Stream.of(usage.description(), usage.footer())
                .flatMap(Stream::of)
                .map(Declarations::plain)
                .flatMap(String::lines)
                .forEach(this::paragraph);
        subcommands();
        arguments();
        macro(".SH EXAMPLES\n.EX");
        CommandLines.examples(command).forEach(this::text);
        macro(".EE\n.SH EXIT STATUS");
        usage.exitCodeList().forEach((status, meaning) -> item(bold(status), meaning));
        macro(".SH SEE ALSO");
        CommandSpec parent = command.parent();
        macro(parent == null ? reference("redis-cli") : reference(parent.qualifiedName("-")));
        return page.toString();
    }

    private void subcommands() {
        List<CommandSpec> subcommands = Declarations.subcommands(command);
        if (!subcommands.isEmpty()) {
            macro(".SH COMMANDS");
        }
        for (CommandSpec subcommand : subcommands) {
            item(bold(subcommand.name()), Declarations.summary(subcommand) + ". See");
            macro(reference(subcommand.qualifiedName("-")) + ".");
        }
    }

    private void arguments() {
        macro(".SH OPTIONS");
        for (PositionalParamSpec parameter : Declarations.parameters(command)) {
            item(italic(parameter.paramLabel()), Declarations.description(parameter));
        }
        for (OptionSpec option : Declarations.options(command)) {
            String names = Stream.of(option.names()).map(ManPage::bold).collect(Collectors.joining(", "));
            item(
                    option.arity().max() == 0 ? names : names + " " + italic(option.paramLabel()),
                    Declarations.description(option));
        }
    }

    private void paragraph(String text) {
        if (!text.isBlank()) {
            macro(".PP");
            text(text.strip());
        }
    }

    private void item(String tag, String description) {
        macro(".TP\n" + tag);
        text(description);
    }

    /** The zero-width character keeps a line that starts with a period from being read as a macro. */
    private void text(String text) {
        macro((text.startsWith(".") ? "\\&" : "") + escape(text));
    }

    private void macro(String line) {
        page.append(line).append('\n');
    }

    private static String reference(String name) {
        return ".BR " + escape(name) + " (1)";
    }

    private static String bold(String text) {
        return "\\fB" + escape(text) + "\\fR";
    }

    private static String italic(String text) {
        return "\\fI" + escape(text) + "\\fR";
    }

    /** Keeps the characters that a reader may copy into a shell from being typeset. */
    private static String escape(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq");
    }
}
