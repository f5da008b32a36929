/**
 * The directives and ACL users that a standalone group shares under {@code group-share-settings}.
 *
 * <p>{@link io.cairn.server.cluster.settings.SharedSettings} decides which value a node uses, and stores the changes.
 * {@link io.cairn.server.cluster.settings.SettingsReplication} connects it to commands and replication,
 * {@link io.cairn.server.cluster.settings.DetachedSettings} keeps it in effect after sharing has ended, and
 * {@link io.cairn.server.cluster.settings.SettingsComparison} finds the members whose directives differ, also without sharing.
 */
@NullMarked
package io.cairn.server.cluster.settings;

import org.jspecify.annotations.NullMarked;
