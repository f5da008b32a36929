/**
 * Joins running servers into a cluster or a group: {@code cairn join} for one node, {@code cairn cluster create} and
 * {@code resize} for all of them, and the checks that precede a restore or the removal of nodes. The commands keep no state.
 * Each round surveys the nodes, makes the changes that are safe now, and names what it waits for, so every command can be
 * interrupted, repeated, or run at the same time as another.
 *
 * <p>{@link io.cairn.server.join.ClusterJoin} has the rules for a cluster, and
 * {@link io.cairn.server.join.SentinelJoin} those for a group under Sentinel.
 */
@NullMarked
package io.cairn.server.join;

import org.jspecify.annotations.NullMarked;
