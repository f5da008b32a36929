/**
 * {@code cairn status}. {@link io.cairn.server.status.StatusCommand} reads INFO and CLUSTER NODES into records, which
 * are printed as text or as JSON. The health of a node is its own verdict, from {@code INFO health}.
 */
@NullMarked
package io.cairn.server.status;

import org.jspecify.annotations.NullMarked;
