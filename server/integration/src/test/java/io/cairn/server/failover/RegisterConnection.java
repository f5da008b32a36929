package io.cairn.server.failover;

import io.cairn.testing.history.RegisterHistory;
import io.cairn.testing.history.Request;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A connection that sends requests to registers and records them. A read is a GET, a script or a transaction.
 *
 * <p><i>Confined to one thread.</i>
 */
final class RegisterConnection implements AutoCloseable {
    /** A request whose reply has not been read yet. */
    interface Pending {
        /**
         * Records the reply, and returns the value that the register had after the request, if that is known.
         *
         * @throws IOException if there is no reply, or an error
         */
        @Nullable
        String await() throws IOException;
    }

    private final RespClient client;
    private final RegisterHistory history;
    private final Random random;

    RegisterConnection(int port, int timeoutMillis, RegisterHistory history, Random random) throws IOException {
        this.client = new RespClient(port, timeoutMillis);
        this.history = history;
        this.random = random;
    }

    Pending send(Request request) throws IOException {
        RegisterHistory.Call call = history.begin(request);
        List<Object[]> commands = commands(request);
        for (Object[] command : commands) {
            client.send(command);
        }
        client.flush();
        return () -> {
            Object reply = null;
            for (int i = 0; i < commands.size(); i++) {
                reply = client.receive();
            }
            reply = reply instanceof List<?> ofTransaction ? ofTransaction.get(0) : reply;
            if (reply instanceof RespClient.Failure failure) {
                call.refused();
                throw new IOException(failure.message());
            }
            if (request.kind() != Request.Kind.READ) {
                call.stored(reply != null);
                return reply == null ? null : request.value();
            }
            String value = reply == null ? null : new String((byte[]) reply, StandardCharsets.US_ASCII);
            call.read(value);
            return value;
        };
    }

    private List<Object[]> commands(Request request) {
        String key = request.key();
        String value = request.value();
        String expected = request.expected();
        return switch (request.kind()) {
            case WRITE -> value == null ? one("DEL", key) : one("SET", key, value);
            case COMPARE_AND_SET ->
                expected == null
                        ? one("SET", key, Objects.requireNonNull(value), "NX")
                        : one("SET", key, Objects.requireNonNull(value), "IFEQ", expected);
            case READ ->
                switch (random.nextInt(4)) {
                    case 0 -> one("EVAL_RO", "return redis.call('get', KEYS[1])", 1, key);
                    case 1 -> List.of(new Object[] {"MULTI"}, new Object[] {"GET", key}, new Object[] {"EXEC"});
                    default -> one("GET", key);
                };
        };
    }

    private static List<Object[]> one(Object... command) {
        return List.<Object[]>of(command);
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
