package io.cairn.server.acl;

/**
 * A rule is none, or cannot be followed. The message is Redis's, without a code.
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

    /** What is wrong. */
    public String reason() {
        return String.valueOf(getMessage());
    }
}
