/**
 * The INFO command. {@link io.cairn.server.info.Info} assembles the {@link io.cairn.server.info.InfoSection}s that the
 * server's components provide. Their typed {@link io.cairn.server.info.InfoValues} are also the source of the metrics.
 */
@NullMarked
package io.cairn.server.info;

import org.jspecify.annotations.NullMarked;
