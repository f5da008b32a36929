package io.cairn.server;

/**
 * The version of this build.
 *
 * <p><i>Immutable.</i>
 */
public final class Version {
    private Version() {}

    /** The version, or {@code development}. */
    public static String text() {
        String version = Version.class.getPackage().getImplementationVersion();
        return version == null ? "development" : version;
    }
}
