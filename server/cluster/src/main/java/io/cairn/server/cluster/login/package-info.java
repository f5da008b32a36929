/**
 * The login on the cluster bus: {@link io.cairn.server.cluster.login.BusHandshake} is the handshake of one connection, in which
 * two nodes prove a password to each other, and {@link io.cairn.server.cluster.login.Frame} is its wire format.
 *
 * <p>This package has no sockets, and does not decide which peers need a login.
 */
@NullMarked
package io.cairn.server.cluster.login;

import org.jspecify.annotations.NullMarked;
