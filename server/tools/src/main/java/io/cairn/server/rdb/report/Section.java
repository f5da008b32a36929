package io.cairn.server.rdb.report;

import io.cairn.platform.text.Units;
import io.cairn.server.stats.PrefixTree.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One table of a report, as both the text and the HTML page show it.
 *
 * @param columns the headings, or an empty list if the first cell of each row is its label
 */
record Section(String title, List<String> columns, List<List<String>> rows) {
    /** A longer prefix, or one whose size is not exact, is listed only if it has this share of all bytes. */
    private static final double MIN_SHARE = 0.01;

    /** Returns the sections that have rows. */
    static List<Section> of(Report report) {
        List<List<String>> prefixes = new ArrayList<>();
        addPrefixes(report, report.prefixes(), "", prefixes);
        List<Section> all = List.of(
                new Section("Summary", List.of(), summary(report)),
                new Section(
                        "Limits of this report",
                        List.of("Note"),
                        report.notes().stream().map(note -> List.of(note)).toList()),
                new Section(
                        "Keys that Cairn cannot load",
                        List.of("Reason", "Keys", "Example", "Remedy"),
                        report.unloadable().stream()
                                .map(keys -> List.of(
                                        keys.reason(),
                                        number(keys.keys()),
                                        keys.exampleKey() + " in database " + keys.exampleDb(),
                                        keys.remedy()))
                                .toList()),
                new Section(
                        "Types",
                        List.of("Type", "Keys", "Size", "Share"),
                        report.types().stream()
                                .map(type -> List.of(
                                        type.type(),
                                        number(type.keys()),
                                        size(type.bytes()),
                                        share(report, type.bytes())))
                                .toList()),
                new Section(
                        "Search indexes",
                        List.of("Index", "Keys", "Size", "Vector graphs"),
                        report.indexes().stream()
                                .map(index -> List.of(
                                        index.name(),
                                        number(index.keys()),
                                        size(index.bytes()),
                                        size(index.graphBytes())))
                                .toList()),
                new Section("Prefixes", List.of("Prefix", "Keys", "Size", "Share"), prefixes),
                new Section(
                        "Largest keys",
                        List.of("Key", "Database", "Type", "Elements", "Size"),
                        report.largestKeys().stream()
                                .map(key -> List.of(
                                        key.key(),
                                        String.valueOf(key.db()),
                                        key.type(),
                                        number(key.elements()),
                                        size(key.bytes())))
                                .toList()));
        return all.stream().filter(section -> !section.rows().isEmpty()).toList();
    }

    private static List<List<String>> summary(Report report) {
        Report.Estimate estimate = report.estimate();
        long unloadable =
                report.unloadable().stream().mapToLong(Report.Unloadable::keys).sum();
        return List.of(
                List.of("Keys", number(report.keys()) + ", of which " + number(report.expiringKeys()) + " have a TTL"),
                List.of(
                        "Left out",
                        number(report.expiredKeys()) + " expired keys, " + number(unloadable)
                                + " that Cairn cannot load"),
                List.of("Function libraries", number(report.libraries())),
                List.of("Size", size(report.bytes()) + " before compression, which the tables below divide"),
                List.of("Disk after a load", "about " + size(estimate.diskBytes())),
                List.of("Search indexes", indexes(report)),
                List.of(
                        "Disk to provide",
                        size(estimate.diskToProvideBytes()) + " per node, with room for compactions and the WAL"),
                List.of(
                        "memory-budget",
                        "at least " + (estimate.memoryBudgetBytes() >> 20) + "mb, plus twice the size of the hot keys"),
                List.of(
                        "Head table",
                        size(estimate.headTableBytes())
                                + "; add twice that to memory-budget, and SET needs no disk reads"),
                List.of("databases", "at least " + estimate.databases()));
    }

    private static String indexes(Report report) {
        if (report.indexes().isEmpty()) {
            return "none counted";
        }
        long graphBytes = report.estimate().graphBytes();
        return "about " + size(report.estimate().searchIndexBytes()) + " more on disk"
                + (graphBytes == 0
                        ? ""
                        : ", and " + size(graphBytes) + " of memory beyond memory-budget for vector graphs");
    }

    private static void addPrefixes(Report report, List<Prefix> prefixes, String indent, List<List<String>> rows) {
        for (Prefix prefix : prefixes) {
            if ((indent.isEmpty() && prefix.maxUncountedBytes() == 0) || prefix.bytes() >= MIN_SHARE * report.bytes()) {
                Prefix shown = longest(prefix);
                String bound = shown.maxUncountedBytes() > 0 ? "at least " : "";
                rows.add(List.of(
                        indent + shown.prefix(),
                        bound + number(shown.keys()),
                        bound + size(shown.bytes()),
                        share(report, shown.bytes())));
                addPrefixes(report, shown.prefixes(), indent + "  ", rows);
            }
        }
    }

    /** Returns the longest prefix that has the same keys. */
    static Prefix longest(Prefix prefix) {
        boolean isExtended =
                !prefix.prefixes().isEmpty() && prefix.prefixes().get(0).keys() == prefix.keys();
        return isExtended ? longest(prefix.prefixes().get(0)) : prefix;
    }

    static String number(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    static String size(long bytes) {
        return Units.size(bytes);
    }

    private static String share(Report report, long bytes) {
        return String.format(Locale.ROOT, "%.1f %%", 100.0 * bytes / Math.max(1, report.bytes()));
    }
}
