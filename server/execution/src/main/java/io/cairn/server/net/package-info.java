/**
 * Sockets: {@link io.cairn.server.net.Network} listens and accepts, a {@code Connection} is one of them, its {@code ClientRun} has its requests run,
 * a {@code Loop} commits and sends for all connections of one event loop, in turns.
 *
 * <p>The only package that knows how Netty is driven.
 */
@NullMarked
package io.cairn.server.net;

import org.jspecify.annotations.NullMarked;
