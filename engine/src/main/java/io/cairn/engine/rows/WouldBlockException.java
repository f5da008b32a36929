package io.cairn.engine.rows;

/**
 * Signals that a command cannot continue. It must be rolled back, and retried when its {@linkplain #need need} can be
 * met.
 *
 * <p>It has no stack trace, because it is control flow on a hot path.
 *
 * <p><i>Immutable.</i>
 */
public final class WouldBlockException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The most common case: a read with {@link ReadMode#MEMORY} needs disk I/O, or the work would take too long. */
    @SuppressWarnings("StaticAssignmentOfThrowable") // sharing is safe without a stack trace
    public static final WouldBlockException INSTANCE = new WouldBlockException(Need.Place.DISK);

    private final transient Need need;

    /** Creates an exception for the given need. */
    public WouldBlockException(Need need) {
        super("the command must be retried", null, false, false);
        this.need = need;
    }

    /** What the command needs. */
    public Need need() {
        return need;
    }
}
