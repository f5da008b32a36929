package io.cairn.server.tool;

import io.cairn.platform.threads.Threads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;

/** Reads the password for {@code --askpass} from standard input, without echo if that is a terminal. */
final class PasswordPrompt {
    private PasswordPrompt() {}

    /** {@link java.io.Console} is not used, because it is unavailable when standard output is a pipe. */
    static String read() throws IOException {
        Console console = Console.standard();
        boolean isTerminal = stty("-echo");
        Thread restore = Threads.create("restore-echo", () -> stty("echo"));
        if (isTerminal) {
            Runtime.getRuntime().addShutdownHook(restore); // for Ctrl-C at the prompt
            console.messages().print("Password: ");
            console.messages().flush();
        }
        String password = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        if (isTerminal) {
            stty("echo");
            Runtime.getRuntime().removeShutdownHook(restore);
            console.messages().println();
        }
        if (password == null) {
            throw new ToolException("--askpass found no password on standard input", "type it, or set REDISCLI_AUTH");
        }
        return password;
    }

    /** Changes a setting of the terminal. Returns false if standard input is not a terminal or stty is missing. */
    private static boolean stty(String setting) {
        try {
            ProcessBuilder stty = new ProcessBuilder("stty", setting)
                    .redirectInput(Redirect.INHERIT)
                    .redirectError(Redirect.DISCARD);
            return stty.start().onExit().join().exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
