package io.cairn.snapshot.rdb;

/**
 * Thrown when a string or blob inside an RDB is malformed. The reader, which knows the position, converts it into a
 * {@link CorruptRdbException}.
 */
final class BadEncodingException extends Exception {
    private static final long serialVersionUID = 1;

    private final String what;

    BadEncodingException(String message) {
        // No stack trace is needed, because the reader throws its own exception.
        super(message, null, false, false);
        this.what = message;
    }

    String what() {
        return what;
    }
}
