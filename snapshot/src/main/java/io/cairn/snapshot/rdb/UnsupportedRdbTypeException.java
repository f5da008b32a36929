package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB contains a value of a type that Cairn does not support.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbTypeException extends RdbException {
    private static final long serialVersionUID = 1;

    private final int type;
    private final boolean isKnown;

    UnsupportedRdbTypeException(int type, boolean isSkippable, int db, String key, long position) {
        super(
                "RDB type " + type + " (" + RdbCodes.typeName(type) + ") is not supported"
                        + (isSkippable ? "; delete the key or set skip-unsupported-keys yes" : "") + ": db=" + db
                        + " key=" + key,
                position);
        this.type = type;
        this.isKnown = isSkippable;
    }

    /** Whether the value is an array or a module value, as opposed to an unknown type. */
    public boolean isKnown() {
        return isKnown;
    }

    /** The RDB type number. */
    public int type() {
        return type;
    }
}
