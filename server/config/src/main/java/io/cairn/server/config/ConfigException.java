package io.cairn.server.config;

/**
 * An invalid directive or value. The message gives the reason, in the wording of Redis where Redis has the same error.
 *
 * <p><i>Immutable.</i>
 */
public final class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the reason for the rejection. */
    public ConfigException(String message) {
        super(message, null, false, false);
    }
}
