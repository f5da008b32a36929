package io.cairn.server.execution;

import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.command.Reply;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.resp.ReplyEncoder;
import io.cairn.server.stats.Counters;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Tracks the replies that a {@link Worker} has written for uncommitted writes. If the commit fails, an error replaces
 * each of these replies.
 *
 * <p><i>Confined to the worker's thread.</i>
 */
final class UncommittedReplies {
    private final List<Recipient> clients = new ArrayList<>();
    private final Counters counters;

    UncommittedReplies(Counters counters) {
        this.counters = counters;
    }

    /** Marks the client's replies from position {@code start} onward as uncommitted. */
    void add(Recipient client, long start) {
        if (client.out().uncommitted(start)) {
            clients.add(client);
        }
    }

    /** Confirms the replies. */
    void committed() {
        for (int i = 0; i < clients.size(); i++) {
            clients.get(i).out().committed();
        }
        clients.clear();
    }

    /**
     * Replaces the replies with the error. After an {@link OutcomeUnknownException}, recovery may restore the writes,
     * so neither success nor failure can be reported and the connections are closed.
     */
    void failed(StorageException failure) {
        if (clients.isEmpty()) {
            return;
        }
        Reply.Error error = Reply.error(failure);
        ReplyBuffer line = new ReplyBuffer(new byte[256]);
        ReplyEncoder.write(line, error, 2);
        byte[] bytes = line.written();
        for (Recipient client : clients) {
            if (failure instanceof OutcomeUnknownException) {
                client.session().wire().kill();
            } else {
                counters.error(error.text());
            }
            client.out().failed(bytes);
        }
        clients.clear();
    }

    /** Holds back the replies until {@code invalidated} completes. */
    void sendAfter(CompletableFuture<?> invalidated) {
        clients.forEach(client -> client.sendAfter(invalidated));
    }
}
