package io.cairn.engine.replay;

/**
 * Thrown when a command from the stream is unknown, or fails although it succeeded on the primary.
 *
 * <p><i>Immutable.</i>
 */
public final class UnexecutableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean known;

    /** Creates an exception for a command that must not be skipped. */
    public UnexecutableException(String reason) {
        this(reason, false);
    }

    /**
     * Creates an exception from an error reply.
     *
     * @param known whether this version implements the command, in which case it may be skipped
     */
    public UnexecutableException(String reason, boolean known) {
        super(reason);
        this.known = known;
    }

    boolean isKnown() {
        return known;
    }
}
