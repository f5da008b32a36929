package io.cairn.server.tool;

/**
 * The exit statuses of the commands. Every command documents the first three automatically; one that returns
 * {@link #PROBLEM_FOUND} describes it in the {@code exitCodeList} of its declaration.
 *
 * <p><i>Immutable.</i>
 */
public final class ExitStatus {
    /** The command succeeded. */
    public static final int SUCCESS = 0;

    /** The command could not do its work. */
    public static final int FAILURE = 1;

    /** The arguments are invalid. */
    public static final int USAGE = 2;

    /** The command did its work and found a problem, such as corruption or an unhealthy server. */
    public static final int PROBLEM_FOUND = 3;

    private ExitStatus() {}
}
