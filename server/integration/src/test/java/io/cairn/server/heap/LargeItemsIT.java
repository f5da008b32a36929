package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A large item is not packed first, so a short list takes another path to its rows than with a small one. */
final class LargeItemsIT {
    private static final String ITEM = "x".repeat(2 << 20);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node;

    private void assertItems(String expected, String command) throws IOException {
        node.text("DEL", "l", "new");
        node.text("RPUSH", "l", "a", "b");
        node.text("EXPIRE", "l", 1000);
        String key = command.split(" ")[1];
        node.text(Stream.of(command.split(" "))
                .map(word -> word.replace("X", ITEM))
                .toArray());
        assertEquals(expected, node.text("LRANGE", key, 0, -1).replace(ITEM, "X"));
        assertEquals(key.equals("l") ? "1" : "0", node.text("PERSIST", key));
    }

    @Test
    void aShortListKeepsItsOrderAndItsTtl() throws IOException {
        node = testbed.add(Program.IN_PROCESS).start();
        assertItems("[a, b, X, c]", "rpush l X c");
        assertItems("[c, X, a, b]", "lpush l X c");
        assertItems("[c, X]", "lpush new X c");
        assertItems("[a, X]", "lset l 1 X");
        assertItems("[a, X, b]", "linsert l after a X");
    }
}
