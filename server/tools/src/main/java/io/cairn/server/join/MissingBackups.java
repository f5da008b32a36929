package io.cairn.server.join;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.tool.ToolException;
import java.util.BitSet;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options that waive backups when a cluster is created from restored nodes. */
final class MissingBackups {
    @Option(
            names = "--empty-shard",
            paramLabel = "HOST:PORT",
            converter = Address.Converter.class,
            description = "Start the shard of this node without data, although other shards were restored from backups")
    private List<Address> nodes = List.of();

    @Option(
            names = "--give-up-slots",
            paramLabel = "RANGES",
            converter = RangesConverter.class,
            description =
                    "Create the cluster without the keys of these slots, such as 0-5460,6000, whose backup is not restored")
    private BitSet slots = new BitSet();

    /** The slots whose keys the operator gives up. */
    BitSet slots() {
        return slots;
    }

    /** Nodes whose shards start without data. */
    List<Address> emptyShards(Layout layout) throws ToolException {
        for (Address node : nodes) {
            if (!layout.nodes().contains(node)) {
                throw new ToolException("--empty-shard " + node + " is not one of the nodes", "check the address");
            }
        }
        return nodes;
    }

    /** Parses slots and ranges of slots that are separated by commas. */
    static final class RangesConverter implements ITypeConverter<BitSet> {
        @Override
        public BitSet convert(String text) {
            try {
                return SlotRanges.of(text.replace(',', ' '));
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("expected ranges of slots from 0 to 16383, such as 0-5460,6000");
            }
        }
    }
}
