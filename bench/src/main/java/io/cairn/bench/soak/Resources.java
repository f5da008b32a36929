package io.cairn.bench.soak;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.ResultTable;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.storage.ArchiveFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Samples of the resources that processes and directories use, and the verdict on whether they level off.
 *
 * <p>The first third of the samples is the warm-up. A resource has levelled off if its median in the last third exceeds
 * that in the middle third by no more than its tolerance. Medians ignore the peaks of compactions and backups.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Resources {
    private static final Pattern DATA_FILE = Pattern.compile(".*(\\.sst|/search/\\w+/_[\\w.]+)");

    /** A resource, with the growth that it is allowed: a percentage or an amount, whichever is more. */
    enum Kind {
        MEMORY("RSS MiB", 5, 0),
        DESCRIPTORS("descriptors", 10, 5),
        THREADS("threads", 10, 5),
        FILES("files", 10, 5),
        DISK("disk MiB", 5, 0);

        private final String label;
        private final int percent;
        private final int amount;

        Kind(String label, int percent, int amount) {
            this.label = label;
            this.percent = percent;
            this.amount = amount;
        }
    }

    private record Series(String owner, Kind kind) {}

    private final Map<Series, List<Long>> samples = new LinkedHashMap<>();

    /** Samples a process and returns the values as text. */
    String sampleProcess(String owner, long pid) throws IOException {
        Path process = Path.of("/proc", Long.toString(pid));
        return add(owner, Kind.MEMORY, Usage.residentBytes(pid) >> 20)
                + add(owner, Kind.DESCRIPTORS, descriptors(process))
                + add(owner, Kind.THREADS, entries(process.resolve("task")));
    }

    /** Samples a directory and returns the values as text. The hard links of checkpoints take no additional space. */
    String sampleDirectory(String owner, Path directory) throws IOException {
        return sampleFiles(owner, Scratch.sizes(directory));
    }

    /**
     * Samples an archive and returns the values as text. The files that the previous base backup lists and the latest
     * does not are shown, but not judged. They are never more than one base backup, but their size depends on which
     * compactions ran between the two, and would hide a leak or look like one. The files of a backup in progress are
     * judged, because no manifest distinguishes them from leaked ones.
     */
    String sampleArchive(Path directory) throws IOException {
        Map<Path, Long> files = Scratch.sizes(directory);
        long replacedBytes = 0;
        for (String name : replacedFiles(directory)) {
            Long bytes = files.remove(directory.resolve(name));
            replacedBytes += bytes == null ? 0 : bytes;
        }
        return sampleFiles("archive without replaced files", files) + text("  replaced MiB %,d", replacedBytes >> 20);
    }

    private static Set<String> replacedFiles(Path directory) throws IOException {
        Set<String> names = new HashSet<>();
        if (Files.exists(directory.resolve(Archive.MARK))) {
            List<ArchiveFile> bases = Archive.open(directory.toString()).manifests();
            if (bases.size() >= 2) {
                try {
                    names.addAll(dataFiles(bases.get(bases.size() - 2)));
                    names.removeAll(dataFiles(bases.get(bases.size() - 1)));
                } catch (NoSuchFileException e) {
                    names.clear(); // The server has just pruned that backup, so this sample counts every file.
                }
            }
        }
        return names;
    }

    private static Set<String> dataFiles(ArchiveFile manifest) throws IOException {
        return Manifest.read(manifest).files().stream()
                .map(file -> Archive.rowsName(file.sum()))
                .collect(Collectors.toSet());
    }

    private String sampleFiles(String owner, Map<Path, Long> files) throws IOException {
        Map<Object, Long> inodes = new HashMap<>();
        for (Map.Entry<Path, Long> file : files.entrySet()) {
            try {
                inodes.put(
                        Files.readAttributes(file.getKey(), BasicFileAttributes.class)
                                .fileKey(),
                        file.getValue());
            } catch (NoSuchFileException e) {
                // The server has just deleted it.
            }
        }
        long bytes = inodes.values().stream().mapToLong(Long::longValue).sum();
        return add(owner, Kind.FILES, files.size()) + add(owner, Kind.DISK, bytes >> 20);
    }

    String add(String owner, Kind kind, long value) {
        samples.computeIfAbsent(new Series(owner, kind), series -> new ArrayList<>())
                .add(value);
        return text("  %s %,d", kind.label, value);
    }

    /** Returns the medians of the thirds, and reports each resource that has not levelled off. */
    ResultTable judge(Consumer<String> failures) {
        ResultTable table =
                new ResultTable("Median of each third", "resource", "first", "middle", "last", "growth", "peak");
        samples.forEach((series, values) -> {
            String name = series.owner + ": " + series.kind.label;
            if (values.size() < 3) {
                failures.accept(name + " has too few samples");
                return;
            }
            long middle = median(values, 1);
            long last = median(values, 2);
            if (last - middle > Math.max(series.kind.amount, middle * series.kind.percent / 100)) {
                failures.accept(name + " did not level off: it grew from " + middle + " to " + last);
            }
            table.row(
                    name,
                    Long.toString(median(values, 0)),
                    Long.toString(middle),
                    Long.toString(last),
                    text("%+.1f %%", 100.0 * (last - middle) / Math.max(1, middle)),
                    Long.toString(Collections.max(values)));
        });
        return table;
    }

    private static long median(List<Long> values, int third) {
        List<Long> sorted = values.subList(third * values.size() / 3, (third + 1) * values.size() / 3).stream()
                .sorted()
                .toList();
        return sorted.get(sorted.size() / 2);
    }

    /**
     * Counts the descriptors, except for one per existing SST file or file of an index segment. Their number depends on
     * the node's role and on the latest merges, and would hide a leak or look like one.
     */
    static long descriptors(Path process) throws IOException {
        Set<String> dataFiles = new HashSet<>();
        long count = 0;
        try (DirectoryStream<Path> links = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path link : links) {
                try {
                    String target = Files.readSymbolicLink(link).toString(); // may end with " (deleted)"
                    count += DATA_FILE.matcher(target).matches() && dataFiles.add(target) ? 0 : 1;
                } catch (NoSuchFileException e) {
                    // The server has just closed it.
                }
            }
        }
        return count;
    }

    private static long entries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.count();
        }
    }
}
