package io.cairn.engine.resp;

/**
 * Thrown when bytes are not a valid request. A client receives an error and is disconnected. In a replication stream or
 * a log, it indicates corruption.
 *
 * <p><i>Immutable.</i>
 */
public class ProtocolException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception that describes the invalid input. */
    public ProtocolException(String what) {
        super(what, null, false, false);
    }

    /** The error reply, without the leading dash. */
    public String reply() {
        return "ERR Protocol error: " + getMessage();
    }
}
