package io.cairn.bench.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.bench.commands.WorkloadTable.Workload;
import io.cairn.bench.pages.Pages;
import io.cairn.server.command.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WorkloadTableTest {
    @Test
    void coversEveryFamilyOfAStandaloneServer() throws IOException {
        List<String> covered =
                WorkloadTable.read().workloads().stream().map(Workload::family).toList();
        assertEquals(
                List.of("cluster"),
                Pages.commands().stream()
                        .map(Command::group)
                        .distinct()
                        .filter(family -> !covered.contains(family))
                        .toList());
    }

    @Test
    void everyWorkloadHasItsDataAndGeneratesCommands() throws IOException {
        WorkloadTable table = WorkloadTable.read();
        for (Workload workload : table.workloads()) {
            for (String data : workload.data()) {
                String name = data.replaceFirst("^(again|listen):", "");
                assertTrue(table.data().stream().anyMatch(each -> each.name().equals(name)), data);
            }
            assertFalse(
                    new RequestText(workload.request(), table.scripts()).next(1).isEmpty());
        }
        assertEquals(
                87, table.workloads().stream().filter(Workload::isInSummary).count());
    }

    @Test
    void expandsRepetitionsAndNumbers() {
        List<String[]> commands = new RequestText("SADD s{i+1*10} ((2 {j}-{n})); ((1 GET {r1};))", Map.of()).next(2);
        assertEquals(
                List.of("SADD s10 0-0 1-1", "GET 0", "SADD s20 0-2 1-3", "GET 0"),
                commands.stream().map(command -> String.join(" ", command)).toList());
    }
}
