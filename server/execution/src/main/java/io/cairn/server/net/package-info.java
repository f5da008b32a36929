/**
 * The network layer. {@link io.cairn.server.net.Network} listens and accepts. Each client socket has a
 * {@code Connection}, whose {@code ClientRun} executes its requests. A {@code Loop} commits and sends the replies for
 * all connections of one event loop, once per iteration.
 *
 * <p>This is the only package that drives Netty's event loops.
 */
@NullMarked
package io.cairn.server.net;

import org.jspecify.annotations.NullMarked;
