package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB contains a value of a type that Cairn does not support.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbTypeException extends RdbException {
    private static final long serialVersionUID = 1;

    private final int type;
    private final String typeName;

    UnsupportedRdbTypeException(int type, String typeName, boolean isSkippable, int db, String key, long position) {
        super(
                "RDB type " + type + " (" + typeName + ") is not supported"
                        + (isSkippable ? "; delete the key or set skip-unsupported-keys yes" : "") + ": db=" + db
                        + " key=" + key,
                position);
        this.type = type;
        this.typeName = typeName;
    }

    /** The kind of value, which for a module value includes the name of its type. */
    public String typeName() {
        return typeName;
    }

    /** The RDB type number. */
    public int type() {
        return type;
    }
}
