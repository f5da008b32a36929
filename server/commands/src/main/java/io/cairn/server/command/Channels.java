package io.cairn.server.command;

/**
 * Which arguments of a command are channel names that need an ACL permission.
 *
 * <p><i>Immutable.</i>
 */
public enum Channels {
    NONE,
    /** The first argument after the command name. */
    FIRST,
    /** All arguments. */
    ALL,
    /** All arguments, as patterns. */
    PATTERNS
}
