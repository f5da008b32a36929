/** The blocking RESP client: see {@link io.cairn.server.peers.PeerConnection}. */
@NullMarked
package io.cairn.server.peers;

import org.jspecify.annotations.NullMarked;
