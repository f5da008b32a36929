/**
 * The point at which commands report their changes of directives and users. CONFIG and ACL make every change through
 * {@link io.cairn.server.settings.SettingChanges}, which a standalone group implements to share it with its members.
 */
@NullMarked
package io.cairn.server.settings;

import org.jspecify.annotations.NullMarked;
