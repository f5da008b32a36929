package io.cairn.server;

import io.cairn.platform.Platform;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.PipedFiles;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the directives {@code daemonize} and {@code supervised}.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Supervision {
    private static final Logger LOG = LoggerFactory.getLogger(Supervision.class);
    private static final String IN_BACKGROUND = "CAIRN_IN_BACKGROUND";
    private static final long NOTIFY_TIMEOUT_MILLIS = 60_000;

    private Supervision() {}

    /** Whether this process must move to the background. As in Redis, a supervised server does not. */
    static boolean isDaemon(Configuration configuration, List<String> args) {
        boolean isSupervised = notifySocket(configuration) != null;
        if (!configuration.isYes(Directives.DAEMONIZE) || isSupervised || System.getenv(IN_BACKGROUND) != null) {
            return false;
        }
        Platform.CURRENT.requireLinux("daemonize", ConfigException::new);
        if (args.contains("-") || System.getProperty(PipedFiles.PROPERTY) != null) {
            throw new ConfigException("daemonize needs a configuration file: the standard input can be read only once");
        }
        return true;
    }

    /**
     * Moves the server to the background if {@code daemonize} is set. A JVM cannot fork, so the same command is started
     * again in a new session.
     *
     * @return whether this process should exit
     */
    static boolean daemonize(Configuration configuration, String... args) throws IOException {
        if (!isDaemon(configuration, List.of(args))) {
            return false;
        }
        List<String> command = new ArrayList<>();
        Path setsid = Path.of("/usr/bin/setsid");
        if (Files.isExecutable(setsid)) {
            command.add(setsid.toString());
        }
        String line = Files.readString(Path.of("/proc/self/cmdline"), StandardCharsets.UTF_8);
        command.addAll(List.of(line.substring(0, line.length() - 1).split("\0", -1)));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put(IN_BACKGROUND, "yes");
        builder.start();
        return true;
    }

    /**
     * Notifies systemd that the server is ready. A failure is only logged: the socket may be inherited and no longer
     * exist.
     */
    static void ready(Configuration configuration) {
        String socket = notifySocket(configuration);
        if (socket == null) {
            return;
        }
        if (!Epoll.isAvailable()) {
            LOG.warn(
                    "could not notify systemd that the server is ready: the native transport is unavailable",
                    Epoll.unavailabilityCause());
            return;
        }
        String path = socket.startsWith("@") ? "\0" + socket.substring(1) : socket;
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            ChannelFuture step = new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(new DomainSocketAddress(path));
            if (step.await().isSuccess()) {
                byte[] state = "READY=1\n".getBytes(StandardCharsets.US_ASCII);
                step = step.channel().writeAndFlush(Unpooled.wrappedBuffer(state));
            }
            if (!step.await(NOTIFY_TIMEOUT_MILLIS) || !step.isSuccess()) {
                LOG.warn(
                        "could not notify systemd that the server is ready socket={} reason=\"{}\"",
                        socket,
                        step.isDone() ? String.valueOf(step.cause()) : "timeout");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            group.shutdownGracefully();
        }
    }

    private static @Nullable String notifySocket(Configuration configuration) {
        String supervised = configuration.text(Directives.SUPERVISED);
        boolean isEnabled = supervised.equals("systemd") || supervised.equals("auto");
        String socket = System.getenv("NOTIFY_SOCKET");
        return isEnabled && socket != null && !socket.isEmpty() ? socket : null;
    }
}
