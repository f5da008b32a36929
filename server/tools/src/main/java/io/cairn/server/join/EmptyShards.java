package io.cairn.server.join;

import io.cairn.server.tool.ToolException;
import java.util.List;
import picocli.CommandLine.Option;

/** The option that waives the backup of a shard when a cluster is created from restored nodes. */
final class EmptyShards {
    @Option(
            names = "--empty-shard",
            paramLabel = "HOST:PORT",
            converter = Address.Converter.class,
            description = "Start the shard of this node without data, although other shards were restored from backups")
    private List<Address> nodes = List.of();

    List<Address> in(Layout layout) throws ToolException {
        for (Address node : nodes) {
            if (!layout.nodes().contains(node)) {
                throw new ToolException("--empty-shard " + node + " is not one of the nodes", "check the address");
            }
        }
        return nodes;
    }
}
