package io.cairn.engine.rows;

/**
 * A command cannot go on: it must be abandoned, and run again when it can have what it {@linkplain #need needs}.
 *
 * <p>Without a stack trace: it is control flow on a hot path.
 *
 * <p><i>Immutable.</i>
 */
public final class WouldBlockException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The commonest: a read in {@link ReadOptions#MEMORY} needs the disk, or the work would take long. */
    @SuppressWarnings("StaticAssignmentOfThrowable") // it has no stack trace to be wrong
    public static final WouldBlockException INSTANCE = new WouldBlockException(Need.Place.DISK);

    private final transient Need need;

    /** The command needs this. */
    public WouldBlockException(Need need) {
        super("a command must be run again", null, false, false);
        this.need = need;
    }

    /** What the command needs. */
    public Need need() {
        return need;
    }
}
