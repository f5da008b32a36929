package io.cairn.server.cutover;

import io.cairn.server.tool.Console;
import java.util.HashSet;
import java.util.Set;

/** Prints the results of the checks, each only once. */
final class Findings {
    private final Console console;
    private final Set<String> printed = new HashSet<>();
    private boolean hasProblems;

    Findings(Console console) {
        this.console = console;
    }

    /** Reports something that prevents the migration. */
    void problem(String cause, String remedy) {
        hasProblems = true;
        print("problem: " + cause + "; " + remedy);
    }

    void warning(String cause, String remedy) {
        print("warning: " + cause + "; " + remedy);
    }

    void note(String text) {
        print("note: " + text);
    }

    boolean hasProblems() {
        return hasProblems;
    }

    private void print(String line) {
        if (printed.add(line)) {
            console.line(line);
        }
    }
}
