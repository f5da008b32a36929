package io.cairn.testing.peer;

import io.cairn.testing.Tier;
import java.io.IOException;
import java.util.List;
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

    /** Returns all servers in the full {@link Tier}, and otherwise the two that are the reference for behaviour. */
    public static List<PeerServer> ofTier() {
        return Tier.choose(List.of(REDIS_8_6, VALKEY_9_1), List.of(values()));
    }

    /** The program to start, for {@link RedisProcess#start}; where it cannot be had the test is skipped and says why. */
    public String program() throws IOException {
        return this == INSTALLED ? "redis-server" : peer.path();
    }
}
