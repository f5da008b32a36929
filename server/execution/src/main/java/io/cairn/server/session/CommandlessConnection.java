package io.cairn.server.session;

import io.cairn.server.command.Reply;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a session without a regular client: the link to this node's primary, or no connection at all.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param open the channel to the primary
 */
record CommandlessConnection(@Nullable Channel open) implements ClientConnection {
    private static IllegalStateException none() {
        return new IllegalStateException("no client is connected");
    }

    @Override
    public Channel channel() {
        if (open == null) {
            throw none();
        }
        return open;
    }

    @Override
    public int ioThread() {
        return 0;
    }

    @Override
    public long requestBytes() {
        return 0;
    }

    @Override
    public long replyBytes() {
        return 0;
    }

    @Override
    public boolean isPaused() {
        return false;
    }

    @Override
    public void kill() {
        channel().close();
    }

    @Override
    public void push(Reply reply) {
        throw none();
    }

    @Override
    public void deliver(PushMessage pushMessage, long durablePosition, long ticket) {
        throw none();
    }

    @Override
    public void complete(Deferral deferral, Reply reply, long durablePosition, boolean andClose) {
        throw none();
    }

    @Override
    public void reserveForReply(Deferral deferral, long bytes, Runnable granted) {
        throw none();
    }

    @Override
    public void between(Runnable task) {
        throw none();
    }

    @Override
    public void warn(Runnable task, Runnable meanwhile) {
        throw none();
    }

    @Override
    public Runnable after(long millis, Runnable task) {
        throw none();
    }
}
