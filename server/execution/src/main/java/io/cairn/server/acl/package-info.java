/**
 * Users and what they may do: {@link io.cairn.server.acl.Users} has all of them, a client holds the {@link
 * io.cairn.server.acl.Account} that it has logged in as, and {@link io.cairn.server.acl.Rights} says of each call what is missing.
 *
 * <p>Rules are read by {@link io.cairn.server.acl.UserDraft} and written by {@link io.cairn.server.acl.User}. Nothing here knows of
 * connections.
 *
 * <p>Words of rules are texts of bytes (ISO 8859-1), since keys and channels may have any.
 */
@NullMarked
package io.cairn.server.acl;

import org.jspecify.annotations.NullMarked;
