package io.cairn.server.join;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.platform.text.TextEncoding;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import picocli.CommandLine.TypeConversionException;

/**
 * The nodes that should exist, by shard. The first node of a shard is its primary when the shard is new; afterwards
 * failovers decide that.
 *
 * <p><i>Immutable.</i>
 */
public record Layout(List<List<Address>> shards) {
    public Layout {
        Set<Address> seen = new HashSet<>();
        for (List<Address> shard : shards) {
            for (Address node : shard) {
                if (!seen.add(node)) {
                    throw new IllegalArgumentException(node + " is listed twice");
                }
            }
        }
    }

    /** Divides the nodes into shards of consecutive addresses. */
    public static Layout of(List<Address> nodes, int shards) {
        if (shards < 1 || nodes.size() % shards != 0) {
            throw new IllegalArgumentException(
                    nodes.size() + " addresses cannot be divided into " + shards + " shards of equal size");
        }
        int size = nodes.size() / shards;
        return new Layout(IntStream.range(0, shards)
                .mapToObj(shard -> List.copyOf(nodes.subList(shard * size, (shard + 1) * size)))
                .toList());
    }

    /** Reads a file with one line per shard. Blank lines and comments are ignored. */
    static Layout read(Path file) throws IOException {
        String text = TextEncoding.decode(Files.readAllBytes(file));
        try {
            return new Layout(text.lines()
                    .map(line -> line.replaceFirst("#.*", "").strip())
                    .filter(line -> !line.isEmpty())
                    .map(line -> Arrays.stream(line.split("\\s+"))
                            .map(Address::parse)
                            .toList())
                    .toList());
        } catch (IllegalArgumentException | TypeConversionException e) {
            throw new ToolException(
                    file + ": " + e.getMessage(), "list the nodes of each shard on one line, in UTF-8", e);
        }
    }

    public List<Address> nodes() {
        return shards.stream().flatMap(List::stream).toList();
    }

    Address first() {
        return shards.get(0).get(0);
    }

    List<Address> shardOf(Address node) {
        return shards.stream().filter(shard -> shard.contains(node)).findFirst().orElseThrow();
    }

    /** The slots of a node in a new cluster. */
    BitSet initialSlots(Address node) {
        BitSet slots = new BitSet();
        int index = shards.indexOf(shardOf(node));
        if (shards.get(index).get(0).equals(node)) {
            slots.set(firstSlot(index), firstSlot(index + 1));
        }
        return slots;
    }

    private int firstSlot(int shard) {
        return (int) Math.round(shard * (double) SlotRanges.SLOTS / shards.size());
    }
}
