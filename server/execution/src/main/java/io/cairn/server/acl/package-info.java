/**
 * Access control lists. {@link io.cairn.server.acl.Users} holds all users, a client references the
 * {@link io.cairn.server.acl.Account} that it authenticated as, and {@link io.cairn.server.acl.Rights} checks each
 * call.
 *
 * <p>{@link io.cairn.server.acl.UserDraft} parses rules and {@link io.cairn.server.acl.User} formats them. This package
 * does not depend on connections.
 *
 * <p>Rules are byte strings (ISO 8859-1), because keys and channels may contain any byte.
 */
@NullMarked
package io.cairn.server.acl;

import org.jspecify.annotations.NullMarked;
