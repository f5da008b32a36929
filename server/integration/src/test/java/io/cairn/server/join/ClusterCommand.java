package io.cairn.server.join;

import io.cairn.testing.server.CommandRun;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code cairn cluster}. */
final class ClusterCommand {
    private ClusterCommand() {}

    /** Runs a subcommand on nodes or addresses, with a timeout that a loaded machine does not reach. */
    static CommandRun cluster(String subcommand, List<?> addresses, Object... options) {
        List<Object> args = new ArrayList<>(List.of("cluster", subcommand));
        args.addAll(addresses);
        args.addAll(List.of(options));
        if (!args.contains("--timeout")) {
            args.addAll(List.of("--timeout", 180));
        }
        return CommandRun.of(args.toArray());
    }
}
