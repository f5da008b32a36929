package io.cairn.testing.peer;

import java.io.IOException;
import java.util.Locale;

/**
 * The servers that tests talk to: the installed redis-server, and newer ones that {@code bin/cairn-peers} has fetched.
 *
 * <p><i>Thread-safe.</i>
 */
public enum PeerServer {
    INSTALLED,
    REDIS_8_0,
    REDIS_8_6,
    REDIS_8_8,
    VALKEY_8_1,
    VALKEY_9_1;

    private final PeerProgram peer = new PeerProgram(
            // VALKEY_9_1 is valkey-9.1 there.
            name().toLowerCase(Locale.ROOT).replaceFirst("_", "-").replace('_', '.'));

    /** The program to start, for {@link RedisProcess#start}; where it cannot be had the test is skipped and says why. */
    public String program() throws IOException {
        return this == INSTALLED ? "redis-server" : peer.path();
    }
}
