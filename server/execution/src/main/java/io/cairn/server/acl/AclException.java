package io.cairn.server.acl;

/**
 * An ACL rule is invalid or cannot be applied. The message is the one Redis uses, without the error prefix.
 *
 * <p><i>Immutable.</i>
 */
public final class AclException extends RuntimeException {
    private static final long serialVersionUID = 1;

    AclException(String reason) {
        super(reason, null, false, false);
    }

    static AclException syntax() {
        return new AclException("Syntax error");
    }

    static AclException unknownCommand() {
        return new AclException("Unknown command or category name in ACL");
    }

    /** The error message. */
    public String reason() {
        return String.valueOf(getMessage());
    }
}
