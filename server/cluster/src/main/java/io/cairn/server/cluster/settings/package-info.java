/**
 * The directives and ACL users that a standalone group shares. They have one source: the primary of a new group seeds them,
 * and after that only commands on the primary change them. A node's files are compared with them, but never override them.
 *
 * <p>{@link io.cairn.server.cluster.settings.SharedSettings} is a node's copy.
 * {@link io.cairn.server.cluster.settings.SettingsReplication} connects it to commands and replication,
 * {@link io.cairn.server.cluster.settings.DetachedSettings} keeps it in effect after sharing has ended, and
 * {@link io.cairn.server.cluster.settings.SettingsComparison} finds the members whose directives differ, also without sharing.
 */
@NullMarked
package io.cairn.server.cluster.settings;

import org.jspecify.annotations.NullMarked;
