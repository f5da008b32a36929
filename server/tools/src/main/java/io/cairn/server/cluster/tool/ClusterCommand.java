package io.cairn.server.cluster.tool;

import io.cairn.platform.Platform;
import io.cairn.server.join.CreateCommand;
import io.cairn.server.join.ResizeCommand;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code cairn cluster}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cluster",
        description = {
            "Runs a local trial cluster, or sets up a cluster of running servers.",
            "The trial cluster has three primaries and three replicas, whose ports accept only local connections."
                    + " Ctrl-C stops it."
        },
        footer = {
            "",
            "Each node has a directory named after its port, with its server log and a cairn.conf for starting it"
                    + " separately. A node initially uses about 160 MB of memory."
        })
@Examples({"cairn cluster --port 7000", "# Stop it from another terminal", "cairn cluster stop"})
public final class ClusterCommand implements Callable<Integer> {
    private static final int MAX_PORT = 65_536 - TrialCluster.NODES - Node.BUS_OFFSET;

    private final Console console;

    @Parameters(
            paramLabel = "start|stop",
            arity = "0..1",
            completionCandidates = Actions.class,
            description = "What to do. Default: start")
    private String action = "start";

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The first of six consecutive ports. Each node also uses its port plus 10000 for the cluster"
                    + " bus. Default: 7000, or the next six free ports")
    private @Nullable String port;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "The data directory. An existing cluster is restarted with its ports and its data. Default:"
                    + " cairn-cluster-data")
    private String directory = "cairn-cluster-data";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private ClusterCommand(Console console) {
        this.console = console;
    }

    /** The command. If an option is repeated, the last value counts. */
    public static CommandLine command(Console console) {
        return new CommandLine(new ClusterCommand(console))
                .setOverwrittenOptionsAllowed(true)
                .addSubcommand(new CreateCommand(console))
                .addSubcommand(new ResizeCommand(console));
    }

    /** The values of the parameter, for shell completion. */
    static final class Actions implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("start", "stop").iterator();
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (port != null && (!port.matches("[1-9][0-9]{0,4}") || Integer.parseInt(port) > MAX_PORT)) {
            throw new ParameterException(spec.commandLine(), "--port must be a number up to " + MAX_PORT);
        }
        if (directory.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "--dir needs a value");
        }
        Platform.CURRENT.requireLinux(
                "a trial cluster",
                reason -> new ToolException(reason, "start the servers yourself, and run cairn cluster create"));
        Path root = resolveLinks(Path.of(directory).toAbsolutePath());
        if (root.toString().chars().anyMatch(c -> c == '"' || c == '\\' || Character.isISOControl(c))) {
            throw new ToolException(
                    "the directory name contains a quote, a backslash or a control character", "choose another --dir");
        }
        TrialCluster cluster = new TrialCluster(root, console);
        switch (action) {
            case "start" -> cluster.run(port == null ? null : Integer.valueOf(port));
            case "stop" -> {
                if (!cluster.stop()) {
                    throw new ToolException("no cluster is running in " + root, "check --dir");
                }
            }
            default -> throw new ParameterException(spec.commandLine(), "unknown argument " + action);
        }
        return ExitStatus.SUCCESS;
    }

    /** Resolves the symbolic links in the part of an absolute path that exists. */
    private static Path resolveLinks(Path path) throws IOException {
        Path parent = path.getParent();
        return parent == null || Files.exists(path)
                ? path.toRealPath()
                : resolveLinks(parent).resolve(path.getFileName()).normalize();
    }
}
