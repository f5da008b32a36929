package io.cairn.server.session;

import io.cairn.server.command.Reply;
import io.netty.channel.Channel;

/**
 * A session's connection, as commands may act on it.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ClientConnection {
    /** The channel. What writes to it directly (a replica's feeder) must be the only writer from then on. */
    Channel channel();

    /** Index of the event loop that serves the connection. */
    int ioThread();

    /** Bytes of requests that wait to be run, at about this moment. */
    long requestBytes();

    /** Bytes of replies and messages that wait for the client to read, at about this moment. */
    long replyBytes();

    /** Whether a pause holds its next command up, at about this moment. */
    boolean isPaused();

    /** Ends the connection now, whatever it was about to send. */
    void kill();

    /**
     * Sends something that is no reply to a command (RESP3 push), in turn behind what was replied before; on the connection's event loop
     * before others are answered.
     */
    void push(Reply reply);

    /**
     * Sends a message if the session is subscribed to its topic by then.
     *
     * @param durablePosition position of the log that must be durable before under {@code appendfsync always}
     */
    void deliver(PushMessage letter, long durablePosition);

    /** Answers the command under way, which returned {@link Reply.Silent} after {@link Session#defer}. */
    default void complete(Deferral deferral, Reply reply) {
        complete(deferral, reply, 0, false);
    }

    /**
     * As {@link #complete(Deferral, Reply)}.
     *
     * @param durablePosition position of the log that must be durable before the reply under {@code appendfsync always}
     * @param andClose ends the connection behind the reply
     */
    void complete(Deferral deferral, Reply reply, long durablePosition, boolean andClose);

    /** Runs {@code task} when no command of the session is under way, as a command of its own would run. */
    void between(Runnable task);

    /**
     * As {@link #between}, for messages of what is committed on this thread: the clients that have caused them are answered when they are sent.
     *
     * @param meanwhile run at once if {@code task} has to wait for a command
     */
    void warn(Runnable task, Runnable meanwhile);

    /**
     * Runs {@code task} on the connection's event loop after a while.
     *
     * @return to call it off
     */
    Runnable after(long millis, Runnable task);
}
