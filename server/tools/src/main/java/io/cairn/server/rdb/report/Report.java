package io.cairn.server.rdb.report;

import io.cairn.server.stats.PrefixTree.Prefix;
import java.util.List;

/**
 * What a data set consists of, and what Cairn needs for it. The names of the components are those of the JSON output.
 * Names of keys are in printable form, and the bytes of keys are their uncompressed size in Cairn.
 *
 * <p><i>Immutable.</i>
 *
 * @param keys the keys that a load would store
 * @param expiringKeys those of them that have a TTL
 * @param expiredKeys the keys that a load would skip
 * @param notes what the report does not know or leaves out
 */
public record Report(
        List<String> sources,
        long keys,
        long bytes,
        long expiringKeys,
        long expiredKeys,
        long libraries,
        Estimate estimate,
        List<Type> types,
        List<Prefix> prefixes,
        List<LargeKey> largestKeys,
        List<Unloadable> unloadable,
        List<Index> indexes,
        List<String> notes) {
    /**
     * The resources for one node.
     *
     * @param diskBytes the data directory after {@code cairn load}, before the search indexes are built
     * @param diskToProvideBytes the file system, with room for compactions, search indexes and the WAL
     * @param memoryBudgetBytes the least {@code memory-budget}, without room for hot data
     * @param headTableBytes the memory with which no overwrite of a string needs a disk read
     * @param databases the least value of that directive
     * @param searchIndexBytes the files of all search indexes
     * @param graphBytes the part of those that must fit into the page cache
     */
    public record Estimate(
            long diskBytes,
            long diskToProvideBytes,
            long filterAndIndexBytes,
            long memoryBudgetBytes,
            long headTableBytes,
            int databases,
            long searchIndexBytes,
            long graphBytes) {}

    /** The estimated size of a search index. {@code graphBytes} is the part for HNSW fields. */
    record Index(String name, long keys, long bytes, long graphBytes) {}

    /** The keys of one type. */
    public record Type(String type, long keys, long bytes) {}

    record LargeKey(int db, String key, String type, long elements, long bytes) {}

    /** The keys that would fail a load for one reason, with the first of them as an example. */
    public record Unloadable(String reason, long keys, int exampleDb, String exampleKey, String remedy) {}
}
