package io.cairn.replication.replica;

import io.cairn.replication.peer.PeerChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks Redis or Valkey for its replication offset, and reports the result to {@link CatchUp}. It needs a connection of
 * its own, because these servers do not reply on that of a replica.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class OffsetQuery implements Connector.Events {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetQuery.class);

    private final LinkContext context;
    private final CatchUp catchUp;
    private final LinkInput input = new LinkInput();
    private final long deadlineMillis;
    private @Nullable PeerChannel channel;
    private boolean isDone;

    OffsetQuery(LinkContext context, CatchUp catchUp) {
        this.context = context;
        this.catchUp = catchUp;
        this.deadlineMillis =
                context.clock().monotonicMillis() + context.settings().get().timeoutMillis();
    }

    boolean isDone() {
        return isDone;
    }

    void checkTimeout(long nowMillis) {
        if (nowMillis > deadlineMillis) {
            closed("no reply within repl-timeout");
        }
    }

    /** Closes the connection, and ignores all later events. */
    void close() {
        isDone = true;
        if (channel != null) {
            channel.close();
            channel = null;
        }
    }

    @Override
    public void connected(PeerChannel opened) {
        if (isDone) {
            opened.close();
            return;
        }
        channel = opened;
        ByteBuffer auth = Handshake.auth(context.settings().get());
        if (auth != null) {
            opened.send(auth);
        }
        opened.send(Handshake.command("INFO", "replication"));
    }

    @Override
    public void received(ByteBuffer bytes) {
        input.append(bytes);
        try {
            for (String reply = input.answer(); reply != null && !isDone; reply = input.answer()) {
                if (!reply.equals("+OK")) {
                    answered(reply);
                }
            }
        } catch (IOException e) {
            closed(String.valueOf(e.getMessage()));
        }
    }

    private void answered(String reply) {
        String offset = PrimaryHistory.field(reply, "master_repl_offset:");
        String id = PrimaryHistory.field(reply, "master_replid:");
        if (offset.matches("[0-9]{1,18}")
                && id.equals(context.engine().identity().id())) {
            close();
            catchUp.queried(Long.parseLong(offset));
        } else {
            closed(reply.startsWith("-") ? reply : "the reply has no offset for this node's replication ID");
        }
    }

    @Override
    public void settled() {
        // Replies are handled as they arrive.
    }

    @Override
    public void closed(String reason) {
        if (!isDone) {
            close();
            LOG.warn(
                    "cannot ask the primary for its offset; assuming that this replica is current reason=\"{}\"",
                    reason);
            catchUp.queried(context.engine().offset());
        }
    }
}
