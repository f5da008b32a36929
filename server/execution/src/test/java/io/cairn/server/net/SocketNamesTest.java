package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class SocketNamesTest {
    /** A client may name itself to CLIENT KILL as the system calls it. */
    @Test
    void addressesAreWrittenInTheirShortForm() throws IOException {
        for (String host : new String[] {"127.0.0.1", "[::1]", "[2001:db8::7]"}) {
            InetAddress address = InetAddress.getByName(host);
            assertEquals(host + ":6379", SocketNames.of(new InetSocketAddress(address, 6379), null));
        }
    }
}
