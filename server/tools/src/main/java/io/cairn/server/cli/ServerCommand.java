package io.cairn.server.cli;

import io.cairn.server.Main;
import io.cairn.server.tool.Examples;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Declares {@code cairn server} for the help, the man page and the completions. The launcher starts {@link Main}
 * directly, so this command runs only if {@link Cairn} is started without it.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "server",
        description = {
            "Runs the server.",
            "The directives are those of redis.conf, and some more: see conf/cairn.conf. As with redis-server, relative"
                    + " paths start at the current directory."
        },
        footerHeading = "%nEnvironment:%n",
        footer = {
            "  CAIRN_JAVA_OPTS   Additional options for the JVM, such as -Xmx4g",
            "  CAIRN_JAVA_HOME   The Java to use; by default the newest one installed",
            "  CAIRN_NO_ARCHIVE  If set, start without the class data sharing archive",
            "  CAIRN_NO_BUILD    If set, a checkout does not rebuild an existing jar"
        },
        exitCodeList = {"0:Shut down on request", "1:Failed to start, to run or to shut down cleanly"})
@Examples({
    "cairn server --bind 127.0.0.1 --dir /var/tmp/cairn",
    "# With a file, and a directive that overrides it",
    "cairn server cairn.conf --appendfsync always"
})
final class ServerCommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "[FILE] [--DIRECTIVE VALUE...]",
            hideParamSyntax = true,
            description = "A configuration file, or - for standard input, and directives that override it")
    private List<String> args = List.of();

    static CommandLine command() {
        return new CommandLine(new ServerCommand()).setUnmatchedOptionsArePositionalParams(true);
    }

    @Override
    public Integer call() throws InterruptedException {
        Main.serve(args.toArray(String[]::new));
        new CountDownLatch(1).await(); // the server's shutdown exits the process
        return 0;
    }
}
