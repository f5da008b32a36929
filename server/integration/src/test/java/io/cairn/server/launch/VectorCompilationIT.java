package io.cairn.server.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.ThreadMXBean;
import io.cairn.server.search.schema.VectorMath;
import io.cairn.testing.Processes;
import io.cairn.testing.server.JavaCommand;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the launcher's JVM options let the compiler keep the values of the Vector API in registers. It allocates
 * them on the heap if they are passed to a method that it has not inlined.
 */
@Tag("production")
final class VectorCompilationIT {
    @Test
    void compiledDistancesAllocateNothing(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        // With -Xbatch, the number of calls decides when a method is compiled, and the speed of the machine does not.
        List<String> command = JavaCommand.withoutArchive(List.of("-Xbatch"), Distances.class.getName(), List.of());
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertEquals(0, process.waitFor(), Files.readString(output));
        } finally {
            Processes.kill(process);
        }
    }

    static final class Distances {
        private static final int CALLS = 100_000;

        private Distances() {}

        public static void main(String[] arguments) {
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            compute();
            long before = threads.getCurrentThreadAllocatedBytes();
            compute();
            assertEquals(0, (threads.getCurrentThreadAllocatedBytes() - before) / CALLS, "allocated bytes per call");
        }

        private static void compute() {
            float[] vector = new float[384];
            for (int i = 0; i < CALLS; i++) {
                assertEquals(0, VectorMath.dotProduct(vector, vector) + VectorMath.squareDistance(vector, vector));
            }
        }
    }
}
