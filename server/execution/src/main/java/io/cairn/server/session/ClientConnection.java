package io.cairn.server.session;

import io.cairn.server.command.Reply;
import io.netty.channel.Channel;

/**
 * The operations that commands may perform on a session's connection.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ClientConnection {
    /** The channel. Code that writes to it directly (a replica's feeder) must be the only writer from then on. */
    Channel channel();

    /** Index of the event loop that serves the connection. */
    int ioThread();

    /** Approximate size of the requests waiting to run. */
    long requestBytes();

    /** Approximate size of the replies and messages that the client has not read. */
    long replyBytes();

    /** Whether the next command is suspended by a pause; the result may be slightly stale. */
    boolean isPaused();

    /** Closes the connection immediately and discards pending output. */
    void kill();

    /** Runs no further command, and closes the connection once the replies of the executed ones have been sent. */
    default void retire() {
        kill();
    }

    /**
     * Sends a push message after the client's earlier replies. When called on the connection's event loop, it is sent
     * before the replies to other clients.
     */
    void push(Reply reply);

    /**
     * Sends a message if the session is still subscribed to its topic on arrival.
     *
     * @param durablePosition WAL position that must be durable first under {@code appendfsync always}
     * @param ticket the write that replicas must confirm first, or 0
     */
    void deliver(PushMessage pushMessage, long durablePosition, long ticket);

    /** Answers the command in progress, which returned {@link Reply.Silent} after {@link Session#defer}. */
    default void complete(Deferral deferral, Reply reply) {
        complete(deferral, reply, 0, false);
    }

    /**
     * Like {@link #complete(Deferral, Reply)}.
     *
     * @param durablePosition WAL position that must be durable first under {@code appendfsync always}
     * @param andClose whether to close the connection after the reply
     */
    void complete(Deferral deferral, Reply reply, long durablePosition, boolean andClose);

    /**
     * Reserves heap for the reply to the deferred command, in place of any earlier amount, and then runs {@code granted} on
     * the event loop. The reservation lasts until the reply has been sent. An amount of 0 releases it at once.
     */
    void reserveForReply(Deferral deferral, long bytes, Runnable granted);

    /** Runs {@code task} between two commands of the session, with the same access to it as a command. */
    void between(Runnable task);

    /**
     * Like {@link #between}, for invalidations caused by a commit on this thread. The writing clients are answered only
     * after the invalidations have been sent.
     *
     * @param meanwhile runs immediately if {@code task} has to wait for a command
     */
    void warn(Runnable task, Runnable meanwhile);

    /**
     * Runs {@code task} on the connection's event loop after a delay.
     *
     * @return an action that cancels the task
     */
    Runnable after(long millis, Runnable task);
}
