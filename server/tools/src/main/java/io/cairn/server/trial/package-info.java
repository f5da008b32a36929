/**
 * {@code cairn cluster}: a cluster of six server processes on this machine, for trying Cairn out. The entry point is
 * {@link io.cairn.server.trial.ClusterCommand}.
 */
@NullMarked
package io.cairn.server.trial;

import org.jspecify.annotations.NullMarked;
