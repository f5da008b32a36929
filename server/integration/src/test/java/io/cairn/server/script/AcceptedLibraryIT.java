package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The functions of an accepted library do not vanish because the server was slow or short of memory when it ran its code. */
final class AcceptedLibraryIT {
    @TempDir
    private Path directory;

    private static String library(long iterations) {
        return "#!lua name=slow\nfor i = 1, " + iterations + " do end\n"
                + "redis.register_function{function_name='f', callback=function() return " + iterations + " end,"
                + " flags={'no-writes'}}";
    }

    /** Loads ever slower libraries, and returns the iterations of the first that is refused. */
    private static long refusedIterations(RespClient client) throws IOException {
        for (long iterations = 1 << 20; ; iterations *= 2) {
            if (client.call("FUNCTION", "LOAD", "REPLACE", library(iterations)) instanceof RespClient.Failure refusal) {
                assertTrue(refusal.message().contains("FUNCTION LOAD timeout"), refusal.message());
                return iterations;
            }
        }
    }

    @Test
    void aLibraryThatFailedToLoadIsLoadedAgain() throws IOException {
        String large = "#!lua name=large\nlocal s = 'x' for i = 1, 25 do s = s .. s end\n"
                + "redis.register_function{function_name='f', callback=function() return #s end, flags={'no-writes'}}";
        LuaMemory otherScripts = new LuaMemory();
        otherScripts.count(Runtime.getRuntime().maxMemory() >> 10);
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port());
                ScriptedPrimary primary = new ScriptedPrimary(client)) {
            primary.sendEncoded(RawClient.request("FUNCTION", "LOAD", large));
            primary.send("SET after load");
            assertEquals(new RespClient.Failure("ERR Function not found"), client.call("FCALL_RO", "f", 0));
            otherScripts.count(0);
            assertEquals(1L << 25, client.call("FCALL_RO", "f", 0));
        } finally {
            otherScripts.count(0);
        }
    }

    @Test
    void aLibraryOfThePrimaryWorksOnAReplicaAndAfterARestart() throws IOException {
        long iterations;
        try (RunningServer server = RunningServer.start("--dir", directory.toString());
                RespClient client = new RespClient(server.port())) {
            iterations = 2 * refusedIterations(client);
            try (ScriptedPrimary primary = new ScriptedPrimary(client)) {
                primary.sendEncoded(RawClient.request("FUNCTION", "LOAD", library(iterations)));
                primary.send("SET after load");
                assertEquals(iterations, client.call("FCALL_RO", "f", 0));
                client.succeed("REPLICAOF", "NO", "ONE");
            }
        }
        try (RunningServer server = RunningServer.start("--dir", directory.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(iterations, client.call("FCALL_RO", "f", 0));
        }
    }
}
