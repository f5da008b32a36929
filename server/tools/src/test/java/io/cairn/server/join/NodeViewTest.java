package io.cairn.server.join;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.server.tool.LoginOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/**
 * Tests that the view of a node is consistent although it takes several commands.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class NodeViewTest {
    @Test
    void waitsForANodeThatFinishesLoadingBetweenTwoCommands() throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FutureTask<Void> node = new FutureTask<>(() -> {
                serve(listener);
                return null;
            });
            new Thread(node, "loading-node").start();
            Address address = new Address("127.0.0.1", listener.getLocalPort());
            assertThrows(Rounds.Pending.class, () -> NodeView.of(address, new LoginOptions()));
            node.get();
        }
    }

    /** Answers like a restored node that finishes loading, and claims its slot, after the first question. */
    private static void serve(ServerSocket listener) throws IOException {
        try (Socket socket = listener.accept()) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            boolean isLoaded = false;
            for (String header = in.readLine(); header != null; header = in.readLine()) {
                List<String> words = new ArrayList<>();
                for (int left = Integer.parseInt(header.substring(1)); left > 0; left--) {
                    in.readLine(); // the length
                    words.add(in.readLine());
                }
                String text = "";
                if (words.contains("NODES")) {
                    text = "a".repeat(40) + " 127.0.0.1:1@2 myself,master - 0 0 0 connected" + (isLoaded ? " 7" : "");
                    isLoaded = true;
                } else if (words.get(0).equals("INFO")) {
                    text = isLoaded ? "loading:0\r\ndb0:keys=1,expires=0\r\n" : "loading:1\r\n";
                    isLoaded = true;
                }
                socket.getOutputStream()
                        .write(("$" + text.length() + "\r\n" + text + "\r\n").getBytes(StandardCharsets.US_ASCII));
            }
        }
    }
}
