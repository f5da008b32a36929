package io.cairn.bench.commands;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The content of {@code workloads.txt}. An indented line continues the one before it.
 *
 * <pre>
 *   [scripts]   name | Lua text
 *   [data]      name | repetitions | request
 *   [FAMILY]    name | data | connections x pipeline depth | request
 * </pre>
 *
 * <p>Data is loaded once. With the prefix {@code again:} it is loaded before each request, and with {@code listen:} each
 * repetition is a subscriber. A workload whose name follows a {@code +} is left out of the summary, so that adding one
 * keeps the summaries of releases comparable.
 *
 * <p><i>Immutable.</i>
 */
record WorkloadTable(Map<String, String> scripts, List<Data> data, List<Workload> workloads) {
    record Data(String name, int repetitions, String request) {}

    record Workload(
            String family,
            String name,
            boolean isInSummary,
            List<String> data,
            int connections,
            int depth,
            String request) {}

    static WorkloadTable read() throws IOException {
        try (InputStream in = Objects.requireNonNull(WorkloadTable.class.getResourceAsStream("workloads.txt"))) {
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            WorkloadTable table = new WorkloadTable(new LinkedHashMap<>(), new ArrayList<>(), new ArrayList<>());
            String section = "";
            for (String line : text.replaceAll("\n +", " ").split("\n", -1)) {
                if (line.startsWith("[")) {
                    section = line.substring(1, line.length() - 1);
                } else if (!line.isEmpty() && !line.startsWith("#")) {
                    table.add(section, line.split(" *\\| *", -1));
                }
            }
            return table;
        }
    }

    private void add(String section, String[] cells) {
        switch (section) {
            case "scripts" -> scripts.put(cells[0], cells[1]);
            case "data" -> data.add(new Data(cells[0], Integer.parseInt(cells[1]), cells[2]));
            default -> {
                String[] shape = cells[2].split("x", -1);
                workloads.add(new Workload(
                        section,
                        cells[0].replace("+", ""),
                        !cells[0].startsWith("+"),
                        cells[1].isEmpty() ? List.of() : List.of(cells[1].split(" ")),
                        Integer.parseInt(shape[0]),
                        Integer.parseInt(shape[1]),
                        cells[3]));
            }
        }
    }

    /** Returns the data that a workload names with a prefix, which may be empty. */
    List<Data> dataOf(Workload workload, String prefix) {
        return data.stream()
                .filter(each -> workload.data.contains(prefix + each.name))
                .toList();
    }
}
