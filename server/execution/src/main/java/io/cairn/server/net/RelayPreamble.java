package io.cairn.server.net;

import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The primary's side of the preamble with which a relay opens a connection to its ordinary port. The preamble precedes
 * all bytes of the client, including a TLS handshake.
 *
 * <pre>
 *   relay:    NUL "RELAY1", then 'L' if its client has a loopback address, otherwise 'R'
 *   primary:  NUL, or it closes the connection because it is not the primary
 * </pre>
 *
 * <p>A preamble only takes rights away, so its sender need not be trusted. Other connections pass unchanged.
 *
 * <p><i>Confined to the channel's event loop thread.</i>
 */
final class RelayPreamble extends ByteToMessageDecoder {
    /** The attribute of a connection that is meant for the primary, with the test whether this node still is that. */
    static final AttributeKey<BooleanSupplier> NEEDS_PRIMARY = AttributeKey.valueOf(RelayPreamble.class, "primary");

    static final byte ACCEPTED = 0;

    private static final String PREFIX = "\0RELAY1";

    private final PrimaryRoute route;
    private final Clients clients;
    private final Transport transport;
    private final boolean isSecure;
    private final Predicate<Channel> hasLoggedIn;

    RelayPreamble(
            PrimaryRoute route,
            Clients clients,
            Transport transport,
            boolean isSecure,
            Predicate<Channel> hasLoggedIn) {
        this.route = route;
        this.clients = clients;
        this.transport = transport;
        this.isSecure = isSecure;
        this.hasLoggedIn = hasLoggedIn;
    }

    static ByteBuf of(boolean isLoopback) {
        return Unpooled.copiedBuffer(PREFIX + (isLoopback ? 'L' : 'R'), StandardCharsets.US_ASCII);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        String head = in.toString(
                in.readerIndex(), Math.min(in.readableBytes(), PREFIX.length()), StandardCharsets.ISO_8859_1);
        if (!PREFIX.startsWith(head)) {
            ctx.pipeline().remove(this);
        } else if (in.readableBytes() > PREFIX.length()) {
            boolean isLoopback = in.skipBytes(PREFIX.length()).readByte() == 'L';
            String refusal = clients.refuses(isLoopback);
            ctx.channel().attr(Session.RELAYED).set(true);
            ctx.channel().attr(NEEDS_PRIMARY).set(route::isPrimary);
            if (refusal == null && route.acceptsClients()) {
                // Otherwise a blocked client that its relay has closed would still pop an element.
                DeadLinkWatch.start((SocketChannel) ctx.channel(), transport, route.timeoutMillis());
                ctx.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {ACCEPTED}));
                ctx.pipeline().remove(this);
                requireLogin(ctx.channel());
                return;
            }
            in.skipBytes(in.readableBytes());
            if (refusal != null) {
                // A TLS client could not read the error, but its relay must not try again.
                ctx.writeAndFlush(
                        Unpooled.copiedBuffer(isSecure ? "-" : "-" + refusal + "\r\n", StandardCharsets.UTF_8));
            }
            ctx.close();
        }
    }

    /** A relay that is full cannot tell which of its clients have not logged in, so they get a fixed time for it. */
    private void requireLogin(Channel channel) {
        Runnable check = () -> {
            if (!hasLoggedIn.test(channel)) {
                channel.close();
            }
        };
        Future<?> timeout = channel.eventLoop().schedule(check, Sessions.LOGIN_MILLIS, TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> timeout.cancel(false));
    }
}
