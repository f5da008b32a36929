package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.platform.threads.Stalls;
import io.cairn.testing.server.JavaCommand;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The server finds the random stalls by the name of their class, and would silently run without them after a rename. */
final class StallsIT {
    private static final int STALLED = 7;

    public static void main(String[] args) {
        System.exit(IntStream.range(0, 1000).anyMatch(i -> Stalls.point()) ? STALLED : 0);
    }

    @Test
    void aSeedEnablesTheStallsOfAProcess() throws Exception {
        List<String> command = JavaCommand.of(List.of("-Dcairn.stalls=1"), StallsIT.class.getName(), List.of());
        assertEquals(STALLED, new ProcessBuilder(command).start().waitFor());
    }
}
