package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

/** The cipher suites are read from whatever part of a ClientHello has arrived. */
class ClientHelloTest {
    @Test
    void readsTheSuitesOfEveryPrefix() throws Exception {
        SSLEngine client = SSLContext.getDefault().createSSLEngine();
        client.setUseClientMode(true);
        client.setEnabledCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384"});
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        List<Integer> offered = List.of(0x1301, 0xC028);
        assertEquals(offered, ClientHello.cipherSuites(Unpooled.wrappedBuffer(hello.array(), 0, hello.position())));
        for (int length = 0; length < hello.position(); length++) {
            List<Integer> found = ClientHello.cipherSuites(Unpooled.wrappedBuffer(hello.array(), 0, length));
            assertEquals(offered.subList(0, found.size()), found);
        }
    }

    @Seeded(runs = 1, longRuns = 30)
    void staysWithinRandomBytes(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 2_000; i++) {
            byte[] bytes = new byte[random.nextInt(400)];
            random.nextBytes(bytes);
            ByteBuf received = Unpooled.wrappedBuffer(bytes);
            assertTrue(ClientHello.cipherSuites(received).size() <= bytes.length / 2);
            assertEquals(bytes.length, received.readableBytes());
        }
    }
}
