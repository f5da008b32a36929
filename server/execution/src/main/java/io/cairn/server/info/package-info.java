/**
 * The INFO command. {@link io.cairn.server.info.Info} assembles the {@link io.cairn.server.info.InfoSection}s that the
 * server's components provide.
 */
@NullMarked
package io.cairn.server.info;

import org.jspecify.annotations.NullMarked;
