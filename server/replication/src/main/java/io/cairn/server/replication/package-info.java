/**
 * Replication over Netty: {@code PeerChannel} implementations, the commands of both roles, and the restrictions that a
 * role places on clients. {@link io.cairn.server.replication.ReplicationService} assembles them.
 */
@NullMarked
package io.cairn.server.replication;

import org.jspecify.annotations.NullMarked;
