package io.cairn.server.command;

/**
 * Which Redis clients are told they talk to: they choose by it what to use, and refuse what they take to be missing.
 *
 * <p>Files keep a version of their own, that of their format ({@code RdbWriter}).
 *
 * <p><i>Immutable.</i>
 */
public final class Compatibility {
    /** The version of Redis whose commands and arguments are there. */
    public static final String VERSION = "8.6.0";

    /** The same as a number, two hexadecimal digits a part. */
    public static final int VERSION_NUMBER = 0x080600;

    private Compatibility() {}
}
