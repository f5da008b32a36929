package io.cairn.server.acl;

import java.util.Map;

/**
 * The users that a configuration and its ACL file define.
 *
 * <p><i>Immutable.</i>
 *
 * @param rules the result of {@link User#toString} by name; it includes {@code default}, with {@code requirepass} applied
 * @param definesDefault whether they have a line for {@code default}
 * @param withoutLine the rules that {@code default} would have without such a line
 */
public record ConfiguredUsers(Map<String, String> rules, boolean definesDefault, String withoutLine) {}
