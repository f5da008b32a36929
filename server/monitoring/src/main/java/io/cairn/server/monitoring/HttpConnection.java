package io.cairn.server.monitoring;

import io.cairn.server.tls.Tls;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the monitoring port. It serves one request at a time, and only GET and HEAD without a body. Each
 * phase has a timeout, after which the connection is closed.
 *
 * <p><i>Confined to the port's thread.</i>
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
    private static final int FIRST_REQUEST_SECONDS = 10;
    private static final int NEXT_REQUEST_SECONDS = 120;
    private static final int PAGE_SECONDS = 10;
    private static final int SENDING_SECONDS = 30;

    /** The content security policy: the page loads resources only from this server, and cannot be framed. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private final Site site;
    private final HttpConnections connections;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Future<?> deadline;
    private boolean checksHost;
    private boolean isAnswering;

    HttpConnection(Site site, HttpConnections connections) {
        this.site = site;
        this.connections = connections;
    }

    @Override
    public void channelActive(ChannelHandlerContext opened) {
        context = opened;
        // TLS prevents DNS rebinding by itself, and its clients use the name in the certificate.
        checksHost = !Tls.isOn(opened.channel())
                && opened.channel().parent().localAddress() instanceof InetSocketAddress address
                && address.getAddress().isLoopbackAddress();
        if (connections.enter(opened.channel())) {
            idle(FIRST_REQUEST_SECONDS);
        } else {
            opened.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext closed) {
        setTimeout(0, this::end);
        connections.leave(closed.channel());
    }

    private void end() {
        ChannelHandlerContext open = context;
        if (open != null) {
            open.close();
        }
    }

    private void idle(int seconds) {
        isAnswering = false;
        idles(true);
        setTimeout(seconds, this::end);
    }

    private void idles(boolean now) {
        ChannelHandlerContext open = context;
        if (open != null) {
            connections.idles(open.channel(), now);
        }
    }

    /** Replaces the current timeout with one that runs {@code onTimeout}; 0 seconds only cancels it. */
    private void setTimeout(int seconds, Runnable onTimeout) {
        Future<?> last = deadline;
        if (last != null) {
            last.cancel(false);
        }
        ChannelHandlerContext open = context;
        deadline = seconds == 0 || open == null ? null : open.executor().schedule(onTimeout, seconds, TimeUnit.SECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext from, HttpObject part) {
        if (!(part instanceof HttpRequest request)) {
            return; // the end of the request, which has no body
        }
        if (isAnswering) {
            end(); // pipelining is not supported
            return;
        }
        isAnswering = true;
        idles(false);
        Page refusal = refusal(request);
        if (refusal != null) {
            send(request, refusal, false);
            return;
        }
        setTimeout(
                PAGE_SECONDS,
                () -> send(request, Page.text(503, "timed out collecting metrics: the server is busy"), false));
        String path = request.uri().split("[?#]", 2)[0];
        Visitor visitor = new Visitor(
                request.headers().get(HttpHeaderNames.AUTHORIZATION, ""),
                text(from.channel().remoteAddress()),
                text(from.channel().localAddress()));
        site.page(path, visitor).thenAccept(page -> from.executor().execute(() -> send(request, page, true)));
    }

    private static String text(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress known ? NetUtil.toSocketAddressString(known) : "?:0";
    }

    private @Nullable Page refusal(HttpRequest request) {
        Throwable cause = request.decoderResult().cause();
        if (cause instanceof TooLongHttpLineException) {
            return Page.text(414, "URI too long");
        }
        if (cause instanceof TooLongHttpHeaderException) {
            return Page.text(431, "request headers too large");
        }
        if (cause != null) {
            return Page.text(400, "malformed HTTP request");
        }
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            return Page.text(405, "only GET and HEAD are supported");
        }
        if (checksHost && !isAddress(request.headers().get(HttpHeaderNames.HOST, ""))) {
            return Page.text(421, "Host header not allowed on a loopback address: use localhost or 127.0.0.1");
        }
        return HttpUtil.isTransferEncodingChunked(request) || HttpUtil.getContentLength(request, 0L) != 0
                ? Page.text(413, "request bodies are not supported")
                : null;
    }

    /**
     * Whether the Host header is an IP address or {@code localhost}. Any other name on a loopback address may be a DNS
     * rebinding attack, by which a web site reads the response.
     */
    private static boolean isAddress(String host) {
        String name = host.replaceFirst(":\\d*$", "");
        return name.isEmpty() || name.equals("localhost") || NetUtil.isValidIpV4Address(name) || name.startsWith("[");
    }

    private void send(HttpRequest request, Page page, boolean mayKeepAlive) {
        ChannelHandlerContext open = context;
        if (open == null || !isAnswering || !open.channel().isActive()) {
            return; // the timeout response has already been sent
        }
        boolean keepAlive = mayKeepAlive && HttpUtil.isKeepAlive(request);
        boolean isHead = request.method().equals(HttpMethod.HEAD);
        DefaultFullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(page.status()),
                isHead ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(page.content()));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, page.type())
                .set(HttpHeaderNames.CONTENT_LENGTH, page.content().length)
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .set("x-content-type-options", "nosniff")
                .set("content-security-policy", POLICY)
                .set("cross-origin-resource-policy", "same-origin")
                .set("referrer-policy", "no-referrer");
        if (page.status() == 401) {
            response.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"Cairn\", charset=\"UTF-8\"");
        }
        if (page.status() == 405) {
            response.headers().set(HttpHeaderNames.ALLOW, "GET, HEAD");
        }
        HttpUtil.setKeepAlive(response, keepAlive);
        setTimeout(SENDING_SECONDS, this::end);
        open.writeAndFlush(response)
                .addListener(keepAlive ? sent -> idle(NEXT_REQUEST_SECONDS) : ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext from, Throwable cause) {
        // The peer has disconnected or does not speak HTTP.
        from.close();
    }
}
