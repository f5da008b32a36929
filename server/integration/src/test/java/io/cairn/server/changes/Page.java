package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A reply of CHANGES READ, in which each command has the form {@code db [keys] [args]}. */
record Page(String next, long lag, List<Transaction> transactions) {
    record Transaction(String position, long millis, boolean isLast, List<String> commands) {}

    static Page read(Endpoint node, String position, Object... options) throws IOException {
        return of(node.call(request(position, options)));
    }

    static Object[] request(String position, Object... options) {
        return Stream.concat(Stream.of("CHANGES", "READ", position), Stream.of(options))
                .toArray();
    }

    static Page of(@Nullable Object reply) {
        if (!(reply instanceof List<?> parts)) {
            throw new AssertionError(Endpoint.format(reply));
        }
        List<Transaction> transactions = new ArrayList<>();
        for (Object element : (List<?>) parts.get(2)) {
            List<?> fields = (List<?>) element;
            List<String> commands = ((List<?>) fields.get(3))
                    .stream()
                            .map(command -> ((List<?>) command)
                                    .stream().map(Endpoint::format).collect(Collectors.joining(" ")))
                            .toList();
            transactions.add(new Transaction(
                    Endpoint.format(fields.get(0)),
                    (Long) fields.get(1),
                    fields.get(2).equals(1L),
                    commands));
        }
        return new Page(Endpoint.format(parts.get(0)), (Long) parts.get(1), transactions);
    }

    /** Returns the present position, once the node knows it. */
    static String present(Endpoint node) throws IOException {
        Await.await("the committed offset", () -> !node.reply(request("$")).contains("TRYAGAIN"));
        return read(node, "$").next();
    }

    /** Returns the position that an error names, after checking the error's code. */
    static String refused(Endpoint node, String position, String code, Object... options) throws IOException {
        Object reply = node.call(request(position, options));
        assertTrue(
                reply instanceof RespClient.Failure failure && failure.message().startsWith(code + " "),
                Endpoint.format(reply));
        return ((RespClient.Failure) reply).message().split(" ")[1];
    }

    /** Each transaction as its commands, separated by semicolons. */
    List<String> texts() {
        return transactions.stream()
                .map(each -> String.join("; ", each.commands()))
                .toList();
    }
}
