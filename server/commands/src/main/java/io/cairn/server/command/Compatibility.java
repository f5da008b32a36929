package io.cairn.server.command;

/**
 * The Redis version that is reported to clients. They use it to select features, and refuse to use those that they
 * consider missing.
 *
 * <p>RDB files carry a separate version that matches their format (see {@code RdbWriter}).
 *
 * <p><i>Immutable.</i>
 */
public final class Compatibility {
    /** The Redis version whose commands and arguments are supported. */
    public static final String VERSION = "8.6.0";

    /** The version as a number, with two hexadecimal digits per component. */
    public static final int VERSION_NUMBER = 0x080600;

    private Compatibility() {}
}
