package io.cairn.server.cli;

import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Generates the man pages and the shell completions from the declarations of the commands. The packaging runs it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Manuals {
    private Manuals() {}

    /** Writes the files into the directory {@code args[0]}, in the layout of {@code /usr/local/share}. */
    public static void main(String[] args) throws IOException {
        Path share = Path.of(args[0]);
        CommandLine root = Cairn.commands(Console.standard());
        for (CommandSpec command : Declarations.tree(root.getCommandSpec()).toList()) {
            write(share.resolve("man/man1/" + command.qualifiedName("-") + ".1"), ManPage.text(command));
        }
        // The file is sourced, so it needs neither the interpreter line nor the installation notes.
        write(
                share.resolve("bash-completion/completions/cairn"),
                AutoComplete.bash("cairn", root).replaceFirst("\\A(?:#.*\n)++\n*", ""));
        write(share.resolve("zsh/site-functions/_cairn"), ZshCompletion.text(root.getCommandSpec()));
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, text);
    }
}
