package io.cairn.server.command.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.junit.CairnExtension;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Approximate trimming of streams follows the configuration while the server runs. */
@ExtendWith(CairnExtension.class)
class TrimIT {
    @Test
    void trimsInBlocksOfTheEntriesThatAreConfiguredNow(EmbeddedCairn server) throws IOException {
        try (RawClient wire = new RawClient(server.port())) {
            for (int i = 1; i <= 5; i++) {
                wire.call("XADD", "s", Integer.toString(i), "a", "b");
            }
            assertEquals(":0\r\n", wire.call("XTRIM", "s", "MAXLEN", "~", "2"));
            assertEquals("+OK\r\n", wire.call("CONFIG", "SET", "stream-node-max-entries", "2"));
            assertEquals(":2\r\n", wire.call("XTRIM", "s", "MAXLEN", "~", "2"));
            assertEquals("+OK\r\n", wire.call("CONFIG", "SET", "stream-node-max-entries", "1"));
            assertEquals(":1\r\n", wire.call("XTRIM", "s", "MAXLEN", "~", "2"));
            assertEquals(":2\r\n", wire.call("XLEN", "s"));
        }
    }
}
