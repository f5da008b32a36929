/**
 * The server's configuration. {@link io.cairn.server.config.Directives} declares each directive,
 * {@link io.cairn.server.config.Configuration} holds the values, and {@link io.cairn.server.config.ConfigFile} reads
 * and rewrites the configuration file.
 *
 * <p>This package does not depend on the components that it configures: they read a value or subscribe to its changes.
 */
@NullMarked
package io.cairn.server.config;

import org.jspecify.annotations.NullMarked;
