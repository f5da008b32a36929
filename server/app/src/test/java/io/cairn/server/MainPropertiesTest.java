package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Properties;
import org.junit.jupiter.api.Test;

/** The tests of TLS run their servers without {@link Main}, so the build gives them the property that it sets. */
class MainPropertiesTest {
    @Test
    void serverProcessAcceptsAnyServerNameAndRefusesRenegotiation() {
        Properties original = System.getProperties();
        System.setProperties((Properties) original.clone());
        try {
            System.clearProperty("jdk.tls.server.disableExtensions");
            Main.serve("--version");
            assertEquals("server_name", System.getProperty("jdk.tls.server.disableExtensions"));
            assertEquals("true", System.getProperty("jdk.tls.rejectClientInitiatedRenegotiation"));
        } finally {
            System.setProperties(original);
        }
    }
}
