package io.cairn.server.join;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** A {@link Layout} on the command line. */
final class LayoutOptions {
    @Parameters(
            paramLabel = "HOST:PORT",
            arity = "1..*",
            description = "All nodes. Consecutive addresses form a shard, and the first one of a new shard becomes its"
                    + " primary")
    private List<String> nodes = List.of();

    @Option(names = "--shards", paramLabel = "N", description = "The number of shards. Default: 1")
    private int shards = 1;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    Layout layout() {
        try {
            return Layout.of(nodes.stream().map(Address::parse).toList(), shards);
        } catch (IllegalArgumentException | TypeConversionException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }
}
