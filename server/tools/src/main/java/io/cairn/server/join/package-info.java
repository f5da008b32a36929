/**
 * The commands that connect and administer running servers: all of {@code cairn group}, {@code cairn cluster create} and
 * {@code resize}, {@code cairn join}, and the checks that precede a restore or the removal of nodes. They keep no state.
 * Each round surveys the nodes, makes the changes that are safe now, and names what it waits for, so every command can be
 * interrupted, repeated, or run at the same time as another.
 *
 * <p>{@link io.cairn.server.join.ClusterJoin} has the rules for a cluster, and
 * {@link io.cairn.server.join.SentinelJoin} those for a group under Sentinel.
 */
@NullMarked
package io.cairn.server.join;

import org.jspecify.annotations.NullMarked;
