/** Blocking outgoing connections to other servers: see {@link io.cairn.server.peers.PeerConnection}. */
@NullMarked
package io.cairn.server.peers;

import org.jspecify.annotations.NullMarked;
