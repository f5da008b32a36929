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
 * Clients that one {@link Worker} has answered writes which its batch has yet to commit: if the commit fails, the error takes the place of
 * those replies.
 *
 * <p><i>Confined to the worker's thread.</i>
 */
final class UncommittedReplies {
    private final List<Recipient> clients = new ArrayList<>();
    private final Counters counters;

    UncommittedReplies(Counters counters) {
        this.counters = counters;
    }

    /** Adds what was written for a client from {@code start} on. */
    void add(Recipient client, long start) {
        if (client.out().uncommitted(start)) {
            clients.add(client);
        }
    }

    /** The replies stand. */
    void committed() {
        for (int i = 0; i < clients.size(); i++) {
            clients.get(i).out().committed();
        }
        clients.clear();
    }

    /**
     * The replies do not stand: there is nothing of the writes, or, if it is an {@link OutcomeUnknownException}, the next start may bring
     * them back, and clients must be told neither.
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

    /** The replies are sent when {@code told} is complete. */
    void sendAfter(CompletableFuture<?> told) {
        clients.forEach(client -> client.sendAfter(told));
    }
}
