package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.testing.tls.TestAuthority;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections before their handshake is done. */
class HandshakesTest {
    @TempDir
    private Path directory;

    /** Files that the server needs itself would else be open for strangers. */
    @Test
    void closesTheOldestHandshakesAboveTheLimit() {
        Handshakes handshakes = new Handshakes(Tls.follow(new Configuration()), 1, true, 2, more -> {});
        List<Boolean> open =
                Stream.generate(() -> new EmbeddedChannel(handshakes.arrival(done -> {}))).limit(5).toList().stream()
                        .map(EmbeddedChannel::isOpen)
                        .toList();
        assertEquals(List.of(false, false, false, true, true), open);
    }

    @Test
    void closesConnectionsAcceptedBeforeTlsWasDisabled() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "server", authority.issue("server"));
        List<String> args = new ArrayList<>(TestAuthority.directives(directory, "server"));
        args.addAll(List.of("--tls-port", "1"));
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        Handshakes handshakes = new Handshakes(Tls.follow(configuration), 1, false, 9, more -> {});
        EmbeddedChannel channel = new EmbeddedChannel(handshakes.arrival(done -> {}));
        configuration.set(List.of(new Configuration.Change("tls-port", "0")));
        ByteBuf begun = Unpooled.buffer().writeByte(ClientHello.HANDSHAKE_RECORD);
        channel.writeInbound(begun);
        assertFalse(channel.isOpen());
        assertEquals(0, begun.refCnt(), "what it has sent is let go of");
    }
}
