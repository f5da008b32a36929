package io.cairn.server.tool;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.cairn.server.Main;
import io.cairn.server.Version;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Applies the conventions that all commands share: {@code --help} with examples and exit statuses, {@code --version},
 * and errors in one line.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandLines {
    private static final String EXAMPLES_SECTION = "examples";

    private CommandLines() {}

    /** Applies the conventions to a command and its subcommands, which must all have been added. */
    public static CommandLine configure(CommandLine line, Console console) {

        declare(line);
        addOption(line.getCommandSpec(), OptionSpec.builder("-V", "--version").versionHelp(true), "Show the version");
        line.getCommandSpec().version(Console.PROGRAM + " " + Version.text());

        line.setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(console.messages(), true, StandardCharsets.UTF_8));
        line.setUsageHelpAutoWidth(true);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setExpandAtFiles(false); // a password or a key pattern may start with @
        line.setParameterExceptionHandler((e, args) -> usageError(e, console));
        line.setExecutionExceptionHandler((e, command, parsed) -> {
            console.say(reason(e));
            return command.getCommandSpec().exitCodeOnExecutionException();
        });
        return line;
    }

    /** The lines of a command's {@link Examples}. */
    public static List<String> examples(CommandSpec command) {
        Examples examples = command.userObject().getClass().getAnnotation(Examples.class);
        return examples == null ? List.of() : List.of(examples.value());
    }

    /** Discards the server's log, which would clutter the output of a command that runs parts of the server. */
    public static void discardServerLog() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLogger(Logger.ROOT_LOGGER_NAME).detachAndStopAllAppenders();
        }
    }

    private static String reason(Exception e) {
        if (e instanceof UncheckedIOException && e.getCause() instanceof IOException cause) {
            return reason(cause);
        }
        return e.getMessage() == null ? e.toString() : Main.reason(e);
    }

    private static void declare(CommandLine line) {
        CommandSpec command = line.getCommandSpec();
        // As in redis-cli, -h is the host wherever a command connects to a server.
        String[] help = command.findOption('h') == null ? new String[] {"-h", "--help"} : new String[] {"--help"};
        addOption(command, OptionSpec.builder(help).usageHelp(true), "Show this help");

        UsageMessageSpec usage = command.usageMessage();
        Map<String, String> statuses = new TreeMap<>();
        statuses.put(String.valueOf(ExitStatus.SUCCESS), "Success");
        statuses.put(String.valueOf(command.exitCodeOnExecutionException()), "Failure; the message names the cause");
        statuses.merge(
                String.valueOf(command.exitCodeOnInvalidInput()), "Usage error", (a, b) -> "Failure or usage error");
        statuses.putAll(usage.exitCodeList());
        usage.exitCodeList(statuses)
                .exitCodeListHeading("%nExit status:%n")
                .commandListHeading("%nCommands:%n")
                .sortOptions(false)
                .abbreviateSynopsis(true);

        List<String> sections = new ArrayList<>(usage.sectionKeys());
        sections.removeAll(List.of(
                UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST_HEADING, UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST));
        sections.addAll(List.of(
                EXAMPLES_SECTION,
                UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST_HEADING,
                UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST));
        usage.sectionKeys(sections);
        usage.sectionMap()
                .put(
                        EXAMPLES_SECTION,
                        ignored -> examples(command).stream()
                                .map(example -> "  " + example + "\n")
                                .collect(Collectors.joining("", "\nExamples:\n", "")));
        line.getSubcommands().values().forEach(CommandLines::declare);
    }

    private static void addOption(CommandSpec command, OptionSpec.Builder option, String description) {
        command.addOption(option.description(description).build());
    }

    private static int usageError(ParameterException e, Console console) {
        CommandSpec command = e.getCommandLine().getCommandSpec();
        if (String.valueOf(e.getMessage()).startsWith("Missing required subcommand")) {
            e.getCommandLine().usage(e.getCommandLine().getErr());
        } else {
            console.say(problem(e) + "; see " + command.qualifiedName() + " --help");
        }
        return command.exitCodeOnInvalidInput();
    }

    private static String problem(ParameterException e) {
        if (e instanceof UnmatchedArgumentException unknown
                && !unknown.getUnmatched().isEmpty()) {
            // Only the name is quoted, because the value of a misspelled option may be a password.
            String name = unknown.getUnmatched().get(0).replaceFirst("^(-.*?)=.*", "$1");
            List<String> similar = unknown.getSuggestions();
            return "unknown argument " + name + (similar.isEmpty() ? "" : " (did you mean " + similar.get(0) + "?)");
        }
        String message = String.valueOf(e.getMessage());
        if (e instanceof MissingParameterException missing
                && message.contains("parameter for option")
                && missing.getMissing().get(0) instanceof OptionSpec option) {
            return option.longestName() + " needs a value";
        }
        return message.replaceFirst("^Error: ", "");
    }
}
