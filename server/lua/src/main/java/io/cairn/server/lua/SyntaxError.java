package io.cairn.server.lua;

/**
 * The source code is not valid Lua.
 *
 * <p><i>Immutable.</i>
 */
public final class SyntaxError extends Exception {
    private static final long serialVersionUID = 1;

    SyntaxError(String message) {
        super(message, null, false, false);
    }

    /** The position and description of the error, with one character per byte. */
    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
