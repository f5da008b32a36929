package io.cairn.server.command;

/**
 * Ends a command with an error reply. The changes that the command has made are rolled back.
 *
 * <p>It has no stack trace, because it is a normal reply and not a server fault.
 *
 * <p><i>Immutable.</i>
 */
public final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean abortsTransaction;

    /** Creates an error reply. The text begins with the error prefix, as in {@code ERR syntax error}. */
    public CommandException(String reply) {
        this(reply, false);
    }

    private CommandException(String reply, boolean abortsTransaction) {
        super(reply, null, false, false);
        this.abortsTransaction = abortsTransaction;
    }

    /** The error of a command that the server interrupted. A transaction around it is rolled back as a whole. */
    public static CommandException abortingTransaction(String reply) {
        return new CommandException(reply, true);
    }

    /** Whether a transaction that contains the command must be rolled back. */
    public boolean abortsTransaction() {
        return abortsTransaction;
    }

    /** The text of the reply. */
    public String reply() {
        return String.valueOf(getMessage());
    }

    /** Error for a key that holds another type. */
    public static CommandException wrongType() {
        return new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
    }

    /** Too few or too many arguments; {@code command} in lower case. */
    public static CommandException arity(String command) {
        return new CommandException("ERR wrong number of arguments for '" + command + "' command");
    }

    /** Error for arguments that fit no form of the command. */
    public static CommandException syntax() {
        return new CommandException("ERR syntax error");
    }

    /** Error for an argument that is not a 64-bit integer. */
    public static CommandException notInteger() {
        return new CommandException("ERR value is not an integer or out of range");
    }

    /** Error for an argument that is not a double. */
    public static CommandException notFloat() {
        return new CommandException("ERR value is not a valid float");
    }
}
