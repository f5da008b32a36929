package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn-bench jmh} from its jar, too briefly for meaningful results. */
final class MicroBenchmarksIT {
    private static final String BRIEFLY = " -wi 0 -i 1 -r 1ms -foe true -rf csv -rff results.csv";

    @TempDir
    private Path directory;

    @Test
    @Tag("full")
    void everyListedBenchmarkHasAResult() throws IOException {
        try (Shell shell = shell()) {
            List<String> listed = shell.run("cairn-bench jmh -l")
                    .lines()
                    .filter(line -> line.startsWith("io.cairn."))
                    .toList();
            assertTrue(listed.contains("io.cairn.bench.micro.Checksums.crc64"), listed.toString());
            shell.run("cairn-bench jmh -f 0 -p elements=100 -p engine=rocksdb" + BRIEFLY);
            assertEquals(listed, measured());
        }
    }

    @Test
    void aForkedJvmCanLoadRocksDb() throws IOException {
        try (Shell shell = shell()) {
            shell.run("cairn-bench jmh Batches -p engine=rocksdb" + BRIEFLY);
            assertEquals(1, measured().size());
        }
    }

    /** JMH allows one run at a time per temporary directory. */
    private Shell shell() throws IOException {
        Shell shell = new Shell(directory);
        shell.export("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + directory);
        return shell;
    }

    private List<String> measured() throws IOException {
        return Files.readAllLines(directory.resolve("results.csv")).stream()
                .skip(1)
                .map(line -> line.split("\"")[1])
                .toList();
    }
}
