/**
 * Client state. A {@link io.cairn.server.session.Session} is the state of one client, and
 * {@link io.cairn.server.session.Sessions} is the registry of all of them.
 *
 * <p>A session accesses its connection only through the interface {@link io.cairn.server.session.ClientConnection}.
 */
@NullMarked
package io.cairn.server.session;

import org.jspecify.annotations.NullMarked;
