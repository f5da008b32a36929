/**
 * Atomic slot migration, using the protocol of Valkey 9: a snapshot of the slots, then their changes from the WAL, a
 * short write pause, and a single change of ownership.
 */
@NullMarked
package io.cairn.server.cluster.moves;

import org.jspecify.annotations.NullMarked;
