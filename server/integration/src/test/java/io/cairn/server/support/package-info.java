/**
 * What integration tests share: {@link io.cairn.server.support.RunningServer} is the whole server in this process, {@link
 * io.cairn.server.support.RawClient} talks to it, or to a real {@code redis-server}, over a real socket, and {@link
 * io.cairn.server.support.Scene} has several clients act one after another.
 */
@NullMarked
package io.cairn.server.support;

import org.jspecify.annotations.NullMarked;
