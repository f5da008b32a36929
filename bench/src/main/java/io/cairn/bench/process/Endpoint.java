package io.cairn.bench.process;

import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/**
 * The address of a server, and connections to it.
 *
 * <p><i>Immutable.</i>
 */
public record Endpoint(String host, int port) {
    private static final int TIMEOUT_MILLIS = 60_000;

    /** Opens a new connection. */
    public Jedis client() {
        return new Jedis(
                new HostAndPort(host, port),
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(TIMEOUT_MILLIS)
                        .autoNegotiateProtocol(false)
                        .build());
    }

    /** Returns an INFO field, or null if it is absent. */
    @Nullable
    String info(String section, String field) {
        try (Jedis jedis = client()) {
            return field(jedis.info(section), field);
        }
    }

    /** Returns a field of a reply to INFO, or null if it is absent. */
    public static @Nullable String field(String info, String field) {
        for (String line : info.split("\r\n", -1)) {
            if (line.startsWith(field + ":")) {
                return line.substring(field.length() + 1);
            }
        }
        return null;
    }
}
