package io.cairn.server.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A transaction whose WAL append fails has no effect on the commands that are pipelined after it. */
final class RefusedCommitIT {
    @Test
    void undoesTheSelectOfATransaction() throws IOException {
        Faults faults = new Faults();
        try (RunningServer server = RunningServer.start(faults, "--engine", "memory");
                RemoteSubject client = new RemoteSubject(server.port())) {
            client.call("SET", "k", "zero");
            faults.set(0, 100, 0);
            List<Object> replies = client.pipeline(Stream.of("MULTI", "SELECT 1", "SET j one", "EXEC", "GET k")
                    .map(command -> command.split(" "))
                    .toList());
            assertEquals(List.of("-" + Faults.FAILED_APPEND, "$zero"), replies.subList(3, 5));
        }
    }
}
