/**
 * What both roles of replication share: the settings, the capabilities that a replica announces, and the connection to
 * the peer.
 */
@NullMarked
package io.cairn.replication.peer;

import org.jspecify.annotations.NullMarked;
