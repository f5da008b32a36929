/** Unit tests and deterministic simulations of the cluster state machine. */
@NullMarked
package io.cairn.server.cluster.node;

import org.jspecify.annotations.NullMarked;
