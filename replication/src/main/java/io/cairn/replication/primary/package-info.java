/**
 * The primary role. {@link io.cairn.replication.primary.Resync} decides between a full and a partial resync, and a
 * {@link io.cairn.replication.primary.ReplicaFeed} sends each replica a snapshot if necessary and then streams the WAL.
 * {@link io.cairn.replication.primary.PsyncAdmission} accepts replicas, and
 * {@link io.cairn.replication.primary.ReplicaFeeds} manages those that are connected.
 */
@NullMarked
package io.cairn.replication.primary;

import org.jspecify.annotations.NullMarked;
