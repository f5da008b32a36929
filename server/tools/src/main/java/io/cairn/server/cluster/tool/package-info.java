/**
 * {@code cairn cluster}: a cluster of six server processes on this machine, for trying Cairn out. The entry point is
 * {@link io.cairn.server.cluster.tool.ClusterCommand}.
 */
@NullMarked
package io.cairn.server.cluster.tool;

import org.jspecify.annotations.NullMarked;
