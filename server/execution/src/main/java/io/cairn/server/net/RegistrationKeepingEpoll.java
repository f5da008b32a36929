package io.cairn.server.net;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoOps;

/**
 * Wraps Netty's epoll handler to keep sockets registered while they have no interest operations.
 *
 * <p>Netty 4.2.18 removes such a socket from the epoll set and fails when it is added again, so a half-closed client
 * received only the replies that fit into the socket buffer. Here the socket stays registered, edge-triggered, so that
 * an error is reported once and not continuously.
 *
 * <p><i>Confined to the event loop thread</i>, except for {@link #wakeup}.
 */
final class RegistrationKeepingEpoll implements IoHandler {
    private final IoHandler epoll;

    RegistrationKeepingEpoll(IoHandler epoll) {
        this.epoll = epoll;
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        return new Registration(epoll.register(handle));
    }

    private static final class Registration implements IoRegistration {
        private final IoRegistration registration;
        private boolean added;

        Registration(IoRegistration registration) {
            this.registration = registration;
        }

        @Override
        public long submit(IoOps ops) {
            boolean waits = !ops.equals(EpollIoOps.NONE);
            added |= waits;
            return registration.submit(waits || !added ? ops : EpollIoOps.EPOLLET);
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // the interface's signature
        public <T> T attachment() {
            return registration.attachment();
        }

        @Override
        public boolean isValid() {
            return registration.isValid();
        }

        @Override
        public boolean cancel() {
            return registration.cancel();
        }
    }

    @Override
    public void initialize() {
        epoll.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
        return epoll.run(context);
    }

    @Override
    public void wakeup() {
        epoll.wakeup();
    }

    @Override
    public void prepareToDestroy() {
        epoll.prepareToDestroy();
    }

    @Override
    public void destroy() {
        epoll.destroy();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return epoll.isCompatible(handleType);
    }
}
