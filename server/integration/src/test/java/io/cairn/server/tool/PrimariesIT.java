package io.cairn.server.tool;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The connections of the tools that write to a running server. */
class PrimariesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** BLPOP stands for a step that skips very many tombstones, and takes equally long each time. */
    @Test
    @Tag("full")
    void aStepThatOutlastsTheReplyTimeoutSucceedsWithALongerOne() throws Exception {
        Node node = testbed.add(Program.IN_PROCESS).start();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(messages, true, StandardCharsets.UTF_8);
        ServerAddress server = ServerAddress.of("127.0.0.1", node.port(), new LoginOptions());
        Primaries primaries = Primaries.discover(server, 0, false, new Console(stream, stream));
        primaries.timeout(5000);
        primaries.close(); // The timeout applies to new connections.
        try {
            primaries.retrying(() -> {
                ServerSession session = primaries.all().get(0).session();
                session.send("BLPOP", "absent", "7");
                return session.reply();
            });
        } finally {
            primaries.close();
        }
        assertTrue(messages.toString(StandardCharsets.UTF_8).contains("did not reply in time"));
    }
}
