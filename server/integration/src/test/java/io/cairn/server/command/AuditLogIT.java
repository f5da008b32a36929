package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.cairn.server.CapturedLog;
import io.cairn.server.session.AuditLog;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The lines of the server log that name the author of a change, a deletion, an export or a purge. */
class AuditLogIT {
    private static final String CLIENT = " client_id=\\d+ addr=127.0.0.1:\\d+ user=default name=";

    @Test
    void eachChangeOfAUserOrADirectiveHasOneLineWithoutSecrets(@TempDir Path directory) throws IOException {
        Path file =
                Files.writeString(directory.resolve("users.acl"), "user kept on\nuser edited on\nuser dropped on\n");
        try (RunningServer server = RunningServer.inMemory("--aclfile", file.toString());
                RespClient client = new RespClient(server.port());
                CapturedLog log = new CapturedLog(AuditLog.class.getName())) {
            client.succeed("ACL", "SETUSER", "bob", "on", ">secret", "<secret", "#" + "a".repeat(64), "~b:*");
            client.call("ACL", "SETUSER", "bob", "secret");
            client.succeed("ACL", "DELUSER", "bob", "nobody");
            Files.writeString(file, "user kept on\nuser edited on >secret\nuser added on\n");
            client.succeed("ACL", "LOAD");
            client.succeed("MULTI");
            client.succeed("CONFIG", "SET", "MAXCLIENTS", 99, "masterauth", "secret");
            client.succeed("EXEC");
            client.call("CONFIG", "SET", "maxclients", "secret");
            assertLinesMatch(
                    List.of(
                            "executed ACL SETUSER target=bob rules=\"on >.redacted. <.redacted. #.redacted. ~b:\\*\""
                                    + CLIENT,
                            "executed ACL DELUSER target=bob" + CLIENT,
                            "executed ACL LOAD target=added result=created" + CLIENT,
                            "executed ACL LOAD target=edited result=changed" + CLIENT,
                            "executed ACL LOAD target=dropped result=deleted" + CLIENT,
                            "executed CONFIG SET directive=maxclients value=99" + CLIENT,
                            "executed CONFIG SET directive=masterauth" + CLIENT),
                    log.with(""));
        }
    }

    @Test
    void otherCommandsThatChangeSettingsHaveALine() throws IOException {
        try (RunningServer member = RunningServer.start(
                        "--group-enabled",
                        "yes",
                        "--min-replicas-to-ack",
                        "0",
                        "--cluster-port",
                        "" + FreePort.find());
                RunningServer single = RunningServer.inMemory();
                RespClient group = new RespClient(member.port());
                RespClient client = new RespClient(single.port())) {
            group.succeed("GROUP", "CREATE");
            Await.awaitText("OK", () -> Endpoint.format(group.call("ACL", "SETUSER", "bob")));
            try (CapturedLog log = new CapturedLog(AuditLog.class.getName())) {
                group.succeed("GROUP", "RESET-SETTINGS", "USER", "bob");
                for (int repeated = 0; repeated < 2; repeated++) {
                    client.succeed("REPLICAOF", "127.0.0.1", member.port());
                }
                client.succeed("REPLICAOF", "NO", "ONE");
                assertLinesMatch(
                        List.of(
                                "executed GROUP RESET-SETTINGS target=bob changed=1" + CLIENT,
                                "executed REPLICAOF host=127.0.0.1 port=" + member.port() + CLIENT,
                                "executed REPLICAOF NO ONE" + CLIENT),
                        log.with(""));
            }
        }
    }

    @Test
    void aToolsStepsMakeOneLine(@TempDir Path directory) throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port());
                CapturedLog log = new CapturedLog(AuditLog.class.getName())) {
            client.succeed("EVAL", "for i = 1, 5000 do redis.call('SET', 't:' .. i, 1) end return 1", 0);
            CommandRun.of(
                            "backup",
                            "export",
                            "-p",
                            server.port(),
                            "--keys",
                            "t:*",
                            "--dump",
                            directory.resolve("t.rdb"))
                    .exited(0);
            CommandRun.of("delete", "-p", server.port(), "--match", "t:*", "--yes", "--no-pacing")
                    .exited(0);
            client.succeed("COMPACT", "PURGE");
            assertLinesMatch(
                    List.of(
                            "executed EXPORT names=0 patterns=1 match=t:\\*" + CLIENT + ".*",
                            "executed RM db=0 match=t:\\* end_offset=\\d+" + CLIENT + ".*",
                            "executed COMPACT PURGE" + CLIENT),
                    log.with(""));
        }
    }

    @Test
    void neitherACursorNorANameHidesTheAuthor() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            client.succeed("MSET", "a", 1, "b", 1, "c", 1);
            client.succeed("ACL", "SETUSER", "user=x\u001b", "on", "nopass", "+@all", "~*");
            client.succeed("AUTH", "user=x\u001b", "");
            try (CapturedLog log = new CapturedLog(AuditLog.class.getName())) {
                Object cursor = client.list("SCAN", 0, "COUNT", 1).getFirst();
                cursor = client.list("RM", cursor, "MATCH", "*\n\" {}", "COUNT", 1)
                        .getFirst();
                client.succeed("RM", cursor, "TYPE", "string");
                assertEquals(
                        List.of(
                                "executed RM db=0 match=\"*\\n\\\" {}\" user=\"user=x\\x1b\" name=",
                                "executed RM db=0 match=* type=string user=\"user=x\\x1b\" name="),
                        log.with("").stream()
                                .map(line -> line.replaceAll(" (end_offset|client_id|addr)=\\S+", ""))
                                .toList());
            }
        }
    }
}
