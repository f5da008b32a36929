/**
 * {@code cairn group}, which creates and administers a standalone group of running servers. The entry point is
 * {@link io.cairn.server.group.GroupCommand}. Like those of {@code io.cairn.server.join}, its commands keep no state and work
 * in rounds, so they can be interrupted and repeated.
 */
@NullMarked
package io.cairn.server.group;

import org.jspecify.annotations.NullMarked;
