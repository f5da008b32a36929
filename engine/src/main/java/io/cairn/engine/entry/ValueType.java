package io.cairn.engine.entry;

/**
 * The value types. Their codes are stored on disk and must never change.
 *
 * <p><i>Immutable.</i>
 */
public enum ValueType {
    STRING("string", 0),
    LIST("list", 1),
    SET("set", 2),
    ZSET("zset", 3),
    HASH("hash", 4),
    STREAM("stream", 5);

    private final String typeName;
    private final int code;

    ValueType(String typeName, int code) {
        this.typeName = typeName;
        this.code = code;
    }

    /** Returns the name that the TYPE command reports. */
    public String typeName() {
        return typeName;
    }

    /** Returns the code stored in a meta row. */
    public int code() {
        return code;
    }

    /** Returns the type for a meta row's code, 0 to 5. */
    public static ValueType of(int code) {
        return switch (code) {
            case 0 -> STRING;
            case 1 -> LIST;
            case 2 -> SET;
            case 3 -> ZSET;
            case 4 -> HASH;
            case 5 -> STREAM;
            default -> throw new IllegalArgumentException("no value type has code " + code);
        };
    }
}
