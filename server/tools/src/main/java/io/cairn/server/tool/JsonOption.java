package io.cairn.server.tool;

import picocli.CommandLine.Option;

/**
 * The option {@code --json} of the commands that report something. With it, standard output contains only JSON: one
 * object, or one object per line for a stream. Messages and progress still go to standard error as text.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class JsonOption {
    @Option(names = "--json", description = "Print the result as JSON")
    private boolean isSet;

    /** Whether the result is to be printed with {@link Console#json}. */
    public boolean isSet() {
        return isSet;
    }
}
