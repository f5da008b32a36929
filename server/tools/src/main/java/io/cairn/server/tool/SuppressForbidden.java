package io.cairn.server.tool;

/**
 * Exempts a method from the forbidden-apis check. Each use must give its reason.
 *
 * <p><i>Immutable.</i>
 */
@interface SuppressForbidden {}
