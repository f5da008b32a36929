/**
 * Connection commands: {@link io.cairn.server.command.connection.ConnectionCommands} (PING, AUTH, SELECT, HELLO and
 * others) and {@link io.cairn.server.command.connection.ClientCommands} (CLIENT).
 */
@NullMarked
package io.cairn.server.command.connection;

import org.jspecify.annotations.NullMarked;
