package io.cairn.server.net;

import java.util.function.IntSupplier;

/**
 * Socket options.
 *
 * <p><i>Immutable.</i>
 *
 * @param backlog length of the kernel's accept queue
 * @param keepAliveSeconds idle time before TCP keepalive probes, read for each new connection; 0 disables them
 */
public record NetworkOptions(int backlog, IntSupplier keepAliveSeconds) {}
