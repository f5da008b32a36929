package io.cairn.server.command;

/**
 * Which arguments of a command's calls name channels, where a user needs a right to them.
 *
 * <p><i>Immutable.</i>
 */
public enum Channels {
    NONE,
    /** The one behind the command's name. */
    FIRST,
    /** All. */
    ALL,
    /** All, and they are patterns. */
    PATTERNS
}
