package io.cairn.server.tool;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A failure that the user can correct. It is reported as one line that names the cause and the remedy.
 *
 * <p><i>Immutable.</i>
 */
public final class ToolException extends IOException {
    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param problem what is wrong, in lower case and without a final period
     * @param remedy what the user should do, as an imperative
     */
    public ToolException(String problem, String remedy) {
        this(problem, remedy, null);
    }

    /** Creates the exception with an underlying cause. */
    public ToolException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem + "; " + remedy, cause);
    }
}
