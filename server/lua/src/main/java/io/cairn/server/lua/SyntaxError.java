package io.cairn.server.lua;

/**
 * A text is no Lua.
 *
 * <p><i>Immutable.</i>
 */
public final class SyntaxError extends Exception {
    private static final long serialVersionUID = 1;

    SyntaxError(String message) {
        super(message, null, false, false);
    }

    /** What is wrong where, each byte as the letter of that number. */
    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
