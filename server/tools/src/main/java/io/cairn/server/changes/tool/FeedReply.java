package io.cairn.server.changes.tool;

import io.cairn.server.changes.Change;
import io.cairn.server.changes.ChangeBatch;
import io.cairn.server.changes.Position;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A reply of CHANGES READ.
 *
 * <p><i>Immutable.</i>
 *
 * @param lagBytes the committed WAL after the batch
 */
record FeedReply(ChangeBatch batch, long lagBytes) {
    /** Sends the command with the arguments after its position, in which each character stands for one byte. */
    static FeedReply read(ServerSession session, String position, List<String> options) throws IOException {
        session.send(Stream.concat(Stream.of("CHANGES", "READ", position), options.stream())
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new));
        List<Object> reply = session.receiveAll();
        List<ChangeBatch.Transaction> transactions = new ArrayList<>();
        for (Object element : (List<?>) reply.get(2)) {
            List<?> transaction = (List<?>) element;
            List<Change> commands = ((List<?>) transaction.get(3))
                    .stream().map(command -> change((List<?>) command)).toList();
            transactions.add(
                    new ChangeBatch.Transaction(position(transaction.get(0)), number(transaction.get(1)), commands));
        }
        return new FeedReply(new ChangeBatch(position(reply.get(0)), transactions), number(reply.get(1)));
    }

    private static Change change(List<?> command) {
        return new Change((int) number(command.get(0)), strings(command.get(1)), strings(command.get(2)));
    }

    private static List<byte[]> strings(Object array) {
        return ((List<?>) array).stream().map(byte[].class::cast).toList();
    }

    private static long number(Object digits) {
        return Long.parseLong(new String((byte[]) digits, StandardCharsets.US_ASCII));
    }

    private static Position position(Object text) {
        return Objects.requireNonNull(
                Position.parse((byte[]) text), "the server's positions have another format; use its version of cairn");
    }
}
