package io.cairn.bench.process;

import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;

/**
 * A server under test: either a child process or an external server that is already running.
 *
 * <p><i>Immutable.</i>
 */
public record Contender(
        String name, String host, int port, @Nullable ServerProcess process) {
    /** Creates a contender for a child process. */
    public static Contender of(ServerProcess process) {
        return new Contender(process.name(), "127.0.0.1", process.port(), process);
    }

    /** Parses {@code name=host:port}. */
    public static Contender parse(String text) {
        int equals = text.indexOf('=');
        int colon = text.lastIndexOf(':');
        if (equals < 1 || colon < equals + 2) {
            throw new IllegalArgumentException("'" + text + "' is not name=host:port");
        }
        return new Contender(
                text.substring(0, equals),
                text.substring(equals + 1, colon),
                Integer.parseInt(text.substring(colon + 1)),
                null);
    }

    /** Opens a new connection. */
    public Jedis client() {
        return new Endpoint(host, port).client();
    }

    /** Returns whether the server supports a command. */
    public boolean knows(String command) {
        try (Jedis client = client()) {
            Object reply = client.sendCommand(Protocol.Command.COMMAND, "INFO", command);
            return !(reply instanceof List<?> infos) || infos.get(0) instanceof List<?>;
        }
    }
}
