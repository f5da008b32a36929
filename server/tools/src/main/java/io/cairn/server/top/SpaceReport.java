package io.cairn.server.top;

import io.cairn.platform.text.Units;
import io.cairn.server.rdb.report.Names;
import io.cairn.server.stats.PrefixTree;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The disk space of one node. The names of the components are the members of the JSON output.
 *
 * <p><i>Immutable.</i>
 *
 * @param keys the exact number of keys
 * @param unflushedRows the rows in memtables, which the sample does not cover
 * @param liveBytes an estimate of the compressed size of the keys that the sample has explained
 * @param prefixes the parts of {@code liveBytes} by prefix and type, the largest first
 * @param other what is not live data or is unexplained, in bytes
 */
record SpaceReport(
        String address,
        long keys,
        long unflushedRows,
        long totalBytes,
        long liveBytes,
        List<Part> prefixes,
        List<Part> types,
        Map<String, Long> other) {
    private static final String ROW = "%-34s %-9s %12s %9s %5s %6s";
    private static final int PREFIX_COLUMNS = 34;
    private static final List<Map.Entry<String, String>> OTHER = List.of(
            Map.entry("garbage", "Data that awaits compaction"),
            Map.entry("unexplained", "Unexplained data files"),
            Map.entry("wal", "WAL"),
            Map.entry("hints", "Replay hints and old rows"),
            Map.entry("checkpoints", "Files that only checkpoints keep"),
            Map.entry("search-indexes", "Search indexes"),
            Map.entry("replaced-data", "Replaced data"),
            Map.entry("other", "RDB file, journal and other files"));

    /**
     * An estimate for some keys.
     *
     * @param prefix null for a whole type
     * @param keys null if the sample has found only their elements, as it does for a few large collections
     * @param errorBytes two standard errors of {@code bytes} for independent draws, which evenly spread ones rarely exceed
     */
    record Part(
            @Nullable String prefix, String type, @Nullable Long keys, long bytes, long errorBytes) {}

    private record Share(byte[] name, String type, double draws, double bytes, double keys) {
        static Share of(Object reply) {
            List<?> parts = (List<?>) reply;
            Function<Integer, Double> number = index -> Double.valueOf(Fields.text(parts.get(index)));
            return new Share(
                    (byte[]) parts.get(0),
                    Fields.text(parts.get(1)),
                    number.apply(2),
                    number.apply(3),
                    number.apply(4));
        }
    }

    private record Group(@Nullable String prefix, String type) {}

    static SpaceReport query(ServerSession session, String address, int seconds) throws IOException {
        session.send("SPACESAMPLE", "DURATION", Integer.toString(seconds));
        Fields reply = Fields.of(session.receiveAll());
        List<Share> shares = reply.list("sample").stream().map(Share::of).toList();
        PrefixTree tree = new PrefixTree(PrefixTree.SEPARATORS, PrefixTree.DEPTH, Integer.MAX_VALUE);
        shares.forEach(share -> tree.add(share.name, (long) Math.ceil(share.bytes)));
        long keys = reply.number("keys");
        double keyFactor = keys / shares.stream().mapToDouble(Share::keys).sum();
        Map<String, Long> other = new LinkedHashMap<>();
        OTHER.forEach(part -> other.put(member(part.getKey()), reply.number(part.getKey() + "-bytes")));
        long liveBytes = Math.round(shares.stream().mapToDouble(Share::bytes).sum());
        return new SpaceReport(
                address,
                keys,
                reply.number("unflushed-rows"),
                liveBytes + other.values().stream().mapToLong(Long::longValue).sum(),
                liveBytes,
                parts(shares, keyFactor, share -> new Group(pattern(tree, share.name), share.type)),
                parts(shares, keyFactor, share -> new Group(null, share.type)),
                other);
    }

    private static String member(String part) {
        return part.replace('-', '_') + "_bytes";
    }

    private static String pattern(PrefixTree tree, byte[] name) {
        return Names.text(tree.patternOf(name).getBytes(StandardCharsets.ISO_8859_1));
    }

    private static List<Part> parts(List<Share> shares, double keyFactor, Function<Share, Group> grouping) {
        return shares.stream().collect(Collectors.groupingBy(grouping)).entrySet().stream()
                .map(group -> part(group.getKey(), group.getValue(), keyFactor))
                .sorted(Comparator.comparingLong(Part::bytes).reversed())
                .toList();
    }

    private static Part part(Group group, List<Share> shares, double keyFactor) {
        double keys = shares.stream().mapToDouble(Share::keys).sum();
        double variance = shares.stream()
                .mapToDouble(share -> share.bytes * share.bytes / share.draws)
                .sum();
        return new Part(
                group.prefix,
                group.type,
                keys == 0 ? null : Math.max(1, Math.round(keys * keyFactor)),
                Math.round(shares.stream().mapToDouble(Share::bytes).sum()),
                Math.round(2 * Math.sqrt(variance)));
    }

    /** Prints the report for 80 columns, with at most {@code count} prefixes. */
    void print(Console console, int count) {
        console.line(
                "%s takes %s, of which %s keys take %s.",
                address, Units.size(totalBytes), Units.count((double) keys), Units.size(liveBytes));
        console.line("");
        console.line(ROW, "PREFIX", "TYPE", "KEYS", "SIZE", "SHARE", "ERROR");
        prefixes.stream().limit(count).forEach(part -> print(console, part));
        if (prefixes.size() > count) {
            console.line("and %d more", prefixes.size() - count);
        }
        console.line("");
        types.forEach(part -> print(console, part));
        console.line("");
        for (Map.Entry<String, String> part : OTHER) {
            console.line("%-57s %9s", part.getValue(), Units.size(other.getOrDefault(member(part.getKey()), 0L)));
        }
        console.line("");
        if (unflushedRows > 0) {
            console.line(
                    "The sample does not cover %s rows that are not flushed yet.", Units.count((double) unflushedRows));
        }
        console.line("Sizes are compressed. In 19 of 20 samples, a size is within its error.");
    }

    private void print(Console console, Part part) {
        console.line(
                ROW,
                part.prefix == null ? "all keys" : Units.shortened(part.prefix, PREFIX_COLUMNS),
                part.type,
                part.keys == null ? "?" : Units.count(part.keys.doubleValue()),
                Units.size(part.bytes),
                Units.percent(100.0 * part.bytes / liveBytes),
                Units.percent(Math.ceil(100.0 * part.errorBytes / part.bytes)));
    }
}
