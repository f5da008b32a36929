package io.cairn.server.net;

import java.util.function.IntSupplier;

/**
 * Settings of sockets.
 *
 * <p><i>Immutable.</i>
 *
 * @param backlog connections that the kernel keeps until they are accepted
 * @param keepAliveSeconds idle time after which the kernel probes a connection, read for each new one; 0 for never
 */
public record NetworkOptions(int backlog, IntSupplier keepAliveSeconds) {}
