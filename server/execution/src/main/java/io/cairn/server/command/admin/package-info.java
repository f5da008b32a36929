/** Administrative commands: databases, configuration, command introspection, statistics and shutdown. */
@NullMarked
package io.cairn.server.command.admin;

import org.jspecify.annotations.NullMarked;
