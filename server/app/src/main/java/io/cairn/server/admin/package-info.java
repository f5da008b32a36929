/**
 * Cairn's own commands that work on a node's whole store: COMPACT, EXPORT, REPAIR, SCRUB and SPACESAMPLE. They combine the
 * engine with replication, scripts and the configuration. The administrative commands of Redis are in
 * {@code io.cairn.server.command.admin}.
 */
@NullMarked
package io.cairn.server.admin;

import org.jspecify.annotations.NullMarked;
