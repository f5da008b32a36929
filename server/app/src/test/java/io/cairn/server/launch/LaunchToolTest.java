package io.cairn.server.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.PipedFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LaunchToolTest {
    private static final long MIB = 1 << 20;
    private static final MachineMemory CONTAINER = new MachineMemory(65_536 * MIB, 4096 * MIB);

    @TempDir
    Path dir;

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(dir.resolve(name).getParent());
        return Files.writeString(dir.resolve(name), text);
    }

    private static String script(String javaOptions, String... args) throws InterruptedException {
        return new LaunchTool(Map.of("CAIRN_NO_ARCHIVE", "1", "CAIRN_JAVA_OPTS", javaOptions))
                .script("cairn", List.of(args), CONTAINER);
    }

    private static void assertOptions(String script, String... options) {
        for (String option : options) {
            assertTrue(script.contains(" '" + option + "'"), option + " in " + script);
        }
    }

    private static long budget(Path file, String... more) {
        return Budget.configured(
                Stream.concat(Stream.of(file.toString()), List.of(more).stream())
                        .toList(),
                new PipedFiles());
    }

    @Test
    void findsTheBudgetInEveryFormThatTheServerReads() throws IOException {
        assertEquals(1_000_000_000, budget(write("a", "memory-budget 1g")));
        assertEquals(1024 * MIB, budget(write("a", "MEMORY-BUDGET '1GB'\r")));
        assertEquals(1024 * MIB, budget(write("a", "\uFEFFmemory-budget \"1\\x67b\"")));
        assertEquals(
                300 * MIB, budget(Files.writeString(dir.resolve("a"), "memory-budget 300mb", StandardCharsets.UTF_16)));
        write("data/more.conf", "memory-budget 400mb");
        assertEquals(400 * MIB, budget(write("a", "memory-budget 1gb\ninclude data/*.conf")));
        assertEquals(400 * MIB, budget(write("a", "dir " + dir.resolve("data") + "\ninclude more.conf")));
        assertEquals(500 * MIB, budget(write("a", "memory-budget 1gb"), "--memory-budget 500mb"));
        assertEquals(0, budget(write("a", "# memory-budget 1gb"), "--requirepass", "--memory-budget 500mb"));
    }

    @Test
    void agreesWithTheServerOnRandomFiles() throws IOException {
        List<String> names = List.of("memory-budget", "Memory-Budget", "include", "dir", "port", "#", "\uFEFF", "");
        List<String> values = List.of("1g", "2GB", "'3m'", "\"4kb", "5 6", "", "a", "b", "[", "\"\\x00\"", "-1", "\r");
        Random random = new Random(1);
        int found = 0;
        for (int run = 0; run < 200; run++) {
            for (String name : List.of("a", "b")) {
                StringBuilder text = new StringBuilder();
                for (int line = 0; line < 6; line++) {
                    text.append(names.get(random.nextInt(names.size()))).append(' ');
                    text.append(values.get(random.nextInt(values.size()))).append('\n');
                }
                write(name, text.toString());
            }
            Configuration server = new Configuration();
            ConfigFile.load(server, List.of(dir.resolve("a").toString()), line -> {}, (line, reason) -> {});
            assertEquals(server.number(Directives.MEMORY_BUDGET), budget(dir.resolve("a")), "run " + run);
            found += server.number(Directives.MEMORY_BUDGET) > 0 ? 1 : 0;
        }
        assertTrue(found > 20, "files with a budget: " + found);
    }

    @Test
    void dividesTheBudget() throws Exception {
        String server = script("", "server", "--memory-budget", "1128mb");
        assertOptions(server, "-Xmx300m", "-XX:MaxDirectMemorySize=1410m", "-Dcairn.budget.mb=1128", "-jar");
        assertTrue(server.endsWith(" \"${2}\" \"${3}\"\n"), server);
        assertOptions(script("", "server"), "-Dcairn.budget.mb=3072", "-XX:-UseAdaptiveSizePolicy");
        assertOptions(script("", "server", "--memory-budget", "9000gb"), "-Dcairn.budget.mb=4096");
    }

    @Test
    void addsHeadroomOnlyToASmallHeapThatItSizesItself() throws Exception {
        assertOptions(script("", "server", "--memory-budget", "256mb"), "-Xmx50m", "-Dcairn.heap.headroom=" + 12 * MIB);
        assertFalse(script("", "server", "--memory-budget", "384mb").contains("headroom"));
        assertFalse(script("-Xmx40m", "server", "--memory-budget", "256mb").contains("headroom"));
    }

    private static List<String> collector(String javaOptions, long budgetMb, int cpus) {
        return new JvmOptions(new CustomOptions(Map.of("CAIRN_JAVA_OPTS", javaOptions)))
                .collector(budgetMb * MIB, cpus, true);
    }

    @ParameterizedTest
    @CsvSource({
        "[madvise], 2097152, true",
        "[always], 2097152, true",
        "[madvise], 536870912, false",
        "[never], 2097152, false"
    })
    void usesOnlyHugePagesOf2MiB(String mode, long pageBytes, boolean areUsed) throws IOException {
        write("enabled", mode + "\n");
        write("hpage_pmd_size", pageBytes + "\n");
        JvmOptions jvm = new JvmOptions(new CustomOptions(Map.of()), dir.toFile());
        assertEquals(areUsed, jvm.collector(4096 * MIB, 2, true).contains("-XX:+UseTransparentHugePages"));
        assertEquals(areUsed, jvm.mallocTunables(4096 * MIB, 2).contains("hugetlb"));
    }

    @ParameterizedTest
    @CsvSource({
        "'', 4, true",
        "'', 120, false",
        "-Xmx8g, 120, true",
        "-Xmx33g, 4, false",
        "-Xms33g, 4, false",
        "-XX:MaxRAMPercentage=50, 120, false",
        "-XX:+UseG1GC, 4, true",
        "-XX:+UseZGC, 4, false",
        "-XX:+UseCompactObjectHeaders, 4, false",
        "-XX:+UseCompactObjectHeaders -XX:-UseCompactObjectHeaders, 4, true",
        "-Xshare:off, 4, false"
    })
    void omitsAClassArchiveThatTheJvmWouldReject(String javaOptions, long gigabytes, boolean isUsed) {
        JvmOptions jvm = new JvmOptions(new CustomOptions(Map.of("CAIRN_JAVA_OPTS", javaOptions)));
        assertEquals(isUsed, jvm.suitsClassArchive(gigabytes << 30, gigabytes << 30));
    }

    private static long youngMb(List<String> options) {
        return options.stream()
                .filter(option -> option.startsWith("-Xmn"))
                .mapToLong(option -> Long.parseLong(option.replaceAll("\\D", "")))
                .sum();
    }

    @Test
    void youngGenerationOfAServerIsSmallAndGrowsWithCpusAndHeap() throws Exception {
        assertEquals(32, youngMb(collector("", 4096, 2)));
        assertEquals(128, youngMb(collector("", 4096, 8)));
        assertEquals(81, youngMb(collector("-Xmx8g", 16_384, 2)));
        assertEquals(512, youngMb(collector("-Xmx100g", 200_000, 2)));
        assertEquals(16, youngMb(collector("-Xmx48m", 4096, 64)));
        assertOptions(script("", "load", "--config=" + write("a", "memory-budget 1128mb")), "-Xmn100m");
    }

    @Test
    void oldGenerationHoldsTheLargestDataset() {
        for (long heapMb = 32; heapMb < 100_000; heapMb += heapMb / 8) {
            for (int cpus : new int[] {1, 4, 128}) {
                long youngMb = youngMb(collector("-Xmx" + heapMb + "m", 200_000, cpus));
                assertTrue(youngMb > 0 && heapMb - youngMb >= heapMb * 3 / 4 - 8, heapMb + " MB, " + cpus + " CPUs");
            }
        }
    }

    @Test
    void customSizesLeaveTheRestToTheJvmWhereFixedOnesCouldFail() {
        String fixed = "-XX:-UseAdaptiveSizePolicy";
        assertTrue(collector("-Xmx2g", 4096, 2).containsAll(List.of(fixed, "-XX:InitialRAMPercentage=100")));
        assertTrue(collector("-Xms2g -Xmx2g", 4096, 2).contains(fixed));
        assertEquals(List.of("-XX:+UseParallelGC", "-Xmn32m"), collector("-Xms1g -Xmx2g", 4096, 2));
        assertEquals(List.of("-XX:+UseSerialGC", "-Xmn9m"), collector("", 256, 2));
        for (String custom : List.of(
                "-Xmn1g",
                "-XX:NewRatio=1",
                "-XX:MaxNewSize=9m",
                "-Xms16m",
                "-Xmx4g",
                "-Xmx2m",
                "-XX:MaxRAMPercentage=90")) {
            assertEquals(List.of("-XX:+UseParallelGC"), collector(custom, 4096, 2), custom);
        }
    }

    @Test
    void toolsTakeTheBudgetOfTheirConfiguration() throws Exception {
        String file = write("a", "memory-budget 1128mb").toString();
        assertOptions(script("", "load", "--config=" + file), "-Xmx300m");
        assertOptions(script("", "backup", "restore", "--config", file), "-Xmx300m");
        assertOptions(script("", "config", "check", "--json", file), "-Xmx300m");
        assertOptions(script("", "config", "check", file, "--", "--memory-budget", "628mb"), "-Xmx150m");
        assertOptions(script("", "backup", "follow", "h", "1", "a"), "-Dcairn.budget.mb=512");
        assertOptions(script("", "backup", "follow", "h", "1", "a", "--", "--include", file), "-Xmx300m");
        assertOptions(script("", "rebalance"), "-Xmx256m", "-XX:+UseSerialGC");
    }

    @Test
    void customOptionsReplaceTheDefaultsThatTheyConflictWith() throws Exception {
        String script = script(" -Xmx1g\t-XX:+UseG1GC -Da='b ", "server");
        assertOptions(script, "-Xmx1g", "-XX:+UseG1GC", "-Da='\\''b");
        assertFalse(script.matches("(?s).*(-Xmx\\d+m|-Xmn|ParallelGC).*"), script);
    }

    private static String scriptWith(String variable, String inherited, String own, String command) throws Exception {
        return new LaunchTool(
                        Map.of("CAIRN_NO_ARCHIVE", "1", "CAIRN_SAVED_" + variable, inherited, "CAIRN_JAVA_OPTS", own))
                .script("cairn", List.of(command), CONTAINER);
    }

    @Test
    void defaultsDoNotConflictWithTheVariablesOfTheJvm() throws Exception {
        for (String variable : List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            for (String command : List.of("server", "status")) {
                String script = scriptWith(variable, "\"-XX:+UseG1GC\" -Xms3g", "", command);
                assertFalse(script.matches("(?s).*Use\\w+GC'.*"), script);
                assertOptions(script, "-Xmx3072m");
            }
        }
        assertOptions(script("-XX:InitialHeapSize=3145729k", "server"), "-Xmx3073m");
        assertEquals(script("", "server"), scriptWith("JAVA_TOOL_OPTIONS", "-Xmx60g", "", "server"));
    }

    @Test
    void namesTheVariablesOfOptionsThatConflict() throws Exception {
        assertEquals(
                "die '-XX:+UseG1GC in JDK_JAVA_OPTIONS conflicts with -XX:+UseZGC in CAIRN_JAVA_OPTS: remove one of them'\n",
                scriptWith("JDK_JAVA_OPTIONS", "-XX:+UseG1GC", "-XX:+UseZGC", "server"));
        assertTrue(
                scriptWith("JAVA_TOOL_OPTIONS", "-Xms2g", "-Xmx1g", "server").startsWith("die '-Xms2g in JAVA_TOOL"));
        assertOptions(
                scriptWith("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC", "-XX:-UseG1GC -XX:+UseZGC", "server"), "-XX:+UseZGC");
    }

    @Test
    void readsTheLowestLimitOfTheCgroupAndItsAncestors() throws IOException {
        write("proc/meminfo", "MemTotal:        8388608 kB\nMemFree: 1 kB\n");
        assertEquals(new MachineMemory(8192 * MIB, 8192 * MIB), MachineMemory.read(dir.toFile()));
        write("proc/self/cgroup", "4:cpu,memory:/docker/id\n0::/slice/unit\n");
        write("sys/fs/cgroup/slice/unit/memory.max", "max\n");
        write("sys/fs/cgroup/slice/memory.max", 2048 * MIB + "\n");
        write("sys/fs/cgroup/memory/docker/memory.limit_in_bytes", "9223372036854771712\n");
        assertEquals(2048 * MIB, MachineMemory.read(dir.toFile()).limitBytes());
        write("sys/fs/cgroup/slice/unit/memory.high", 1536 * MIB + "\n");
        assertEquals(1536 * MIB, MachineMemory.read(dir.toFile()).limitBytes());
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 1024 * MIB + "\n");
        assertEquals(1024 * MIB, MachineMemory.read(dir.toFile()).limitBytes());
    }

    @Test
    void sharesTheMachineWithOtherServers() throws IOException {
        MachineMemory machine = new MachineMemory(8000 * MIB, 8000 * MIB);
        write("etc/systemd/system/multi-user.target.wants/cairn.service", "");
        write("etc/systemd/system/multi-user.target.wants/cairn@second.service", "");
        write("etc/systemd/system/timers.target.wants/cairn-verify@backup.timer", "");
        write("proc/1/cmdline", "grep\0-Dcairn.budget.mb=\0");
        assertEquals(6000 * MIB, Budget.share(machine, dir.toFile(), false));
        assertEquals(3000 * MIB, Budget.share(machine, dir.toFile(), true));
        write("proc/2/cmdline", "java\0-Dcairn.budget.mb=6000\0-jar\0");
        assertEquals(1500 * MIB, Budget.share(machine, dir.toFile(), false));
        write("proc/3/cmdline", "java\0-Dcairn.budget.mb=6000\0-jar\0");
        assertEquals(1000 * MIB, Budget.share(machine, dir.toFile(), false));
        assertEquals(3072 * MIB, Budget.share(CONTAINER, dir.toFile(), true));
    }

    @Test
    void sharesAMemoryLimitWithTheServersUnderIt() throws IOException {
        String slice = "/system.slice/system-cairn.slice";
        write("proc/meminfo", "MemTotal: 67108864 kB\n");
        write("proc/self/cgroup", "0::" + slice + "/cairn@a.service\n");
        write("sys/fs/cgroup" + slice + "/memory.max", 8000 * MIB + "\n");
        for (String unit : List.of("cairn", "cairn@a", "cairn@b")) {
            write("etc/systemd/system/multi-user.target.wants/" + unit + ".service", "");
        }
        write("proc/2/cmdline", "java\0-Dcairn.budget.mb=6000\0-jar\0");
        write("proc/2/cgroup", "0::/system.slice/cairn.service\n");
        MachineMemory shared = MachineMemory.read(dir.toFile());
        assertEquals(2800 * MIB, Budget.share(shared, dir.toFile(), true));
        assertEquals(6000 * MIB, Budget.share(shared, dir.toFile(), false));

        write("proc/3/cmdline", "java\0-Dcairn.budget.mb=2800\0-jar\0");
        write("proc/3/cgroup", "0::" + slice + "/cairn@b.service\n");
        assertEquals(2800 * MIB, Budget.share(shared, dir.toFile(), true));
        assertEquals(3375 * MIB, Budget.share(shared, dir.toFile(), false));
        long serverBytes = MemoryBudget.of(0, shared, MemoryBudget.heapLimit(2800 * MIB), 2)
                .bytes();
        assertTrue(2 * serverBytes <= 7000 * MIB, () -> serverBytes / MIB + " MiB");

        write("sys/fs/cgroup" + slice + "/cairn@a.service/memory.max", 4000 * MIB + "\n");
        assertEquals(3000 * MIB, Budget.share(MachineMemory.read(dir.toFile()), dir.toFile(), true));
    }

    @Test
    void doesNotShareTheLimitOfAnotherSliceWithServicesOutsideIt() throws IOException {
        write("proc/meminfo", "MemTotal: 67108864 kB\n");
        write("proc/self/cgroup", "0::/tenant.slice/cairn@a.service\n");
        write("sys/fs/cgroup/tenant.slice/memory.max", 8000 * MIB + "\n");
        write("sys/fs/cgroup/tenant.slice/cairn@a.service/memory.max", "max\n");
        for (String unit : List.of("cairn", "cairn@a", "cairn@b")) {
            write("etc/systemd/system/multi-user.target.wants/" + unit + ".service", "");
        }
        MachineMemory memory = MachineMemory.read(dir.toFile());
        assertEquals(6000 * MIB, Budget.share(memory, dir.toFile(), true));

        write("sys/fs/cgroup/tenant.slice/cairn@b.service/memory.max", "max\n");
        assertEquals(2800 * MIB, Budget.share(memory, dir.toFile(), true));
    }

    /** A container with cgroup v1 and the PID namespace of its host sees the servers of other containers. */
    @Test
    void doesNotShareTheLimitOfAContainerWithAnotherContainer() throws IOException {
        write("proc/meminfo", "MemTotal: 67108864 kB\n");
        write("proc/self/cgroup", "4:memory:/docker/a\n");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 8000 * MIB + "\n");
        write("proc/2/cmdline", "java\0-Dcairn.budget.mb=6000\0-jar\0");
        write("proc/2/cgroup", "4:memory:/docker/b\n");
        MachineMemory memory = MachineMemory.read(dir.toFile());
        assertEquals(6000 * MIB, Budget.share(memory, dir.toFile(), false));

        write("proc/2/cgroup", "4:memory:/docker/a\n");
        assertEquals(1000 * MIB, Budget.share(memory, dir.toFile(), false));
    }

    @ParameterizedTest
    @CsvSource({"4gb, 2, 2, 1", "4gb, 4, 4, 2", "4gb, 16, 16, 4", "2gb, 96, 16, 2", "256mb, 96, 4, 1"})
    void threadsAndArenasFollowTheCpusAsFarAsTheMemoryAllows(String budget, int available, int used, int arenas)
            throws InterruptedException {
        String script = new LaunchTool(Map.of(
                        "CAIRN_NO_ARCHIVE",
                        "1",
                        "CAIRN_SAVED_JAVA_TOOL_OPTIONS",
                        "-XX:ActiveProcessorCount=" + available))
                .script("cairn", List.of("server", "--memory-budget", budget), CONTAINER);
        assertEquals(used < available, script.contains("'-XX:ActiveProcessorCount=" + used + "'"), script);
        assertTrue(script.contains("arena_max=" + arenas + "\n"), script);
    }
}
