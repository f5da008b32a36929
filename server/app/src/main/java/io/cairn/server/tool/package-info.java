/**
 * Code shared by the command-line tools: the connection options ({@link io.cairn.server.tool.ServerAddress}), the
 * session with a server, and console output.
 */
@NullMarked
package io.cairn.server.tool;

import org.jspecify.annotations.NullMarked;
