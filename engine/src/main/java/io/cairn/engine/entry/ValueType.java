package io.cairn.engine.entry;

import org.jspecify.annotations.Nullable;

/**
 * The names and codes of the value types. The codes are stored on disk and must never change. What each type does is
 * in {@code io.cairn.engine.types.DataTypes}.
 *
 * <p><i>Immutable.</i>
 */
public enum ValueType {
    STRING("string", 0, 0, false),
    LIST("list", 1, 1, false),
    SET("set", 2, 2, true),
    ZSET("zset", 3, 5, true),
    HASH("hash", 4, 4, true),
    STREAM("stream", 5, 15, false),
    JSON("ReJSON-RL", 6, ValueType.RDB_MODULE, false);

    /** The RDB type of all values that are transferred as a {@link ModuleValue}. */
    public static final int RDB_MODULE = 7;

    private static final ValueType[] BY_CODE = values();

    private final String typeName;
    private final int code;
    private final int rdbType;
    private final boolean hasMembers;

    ValueType(String typeName, int code, int rdbType, boolean hasMembers) {
        if (code != ordinal()) {
            throw new AssertionError("value types must be declared in the order of their codes");
        }
        this.typeName = typeName;
        this.code = code;
        this.rdbType = rdbType;
        this.hasMembers = hasMembers;
    }

    /** Returns the name that the TYPE command reports, which for a module type is also its name in an RDB file. */
    public String typeName() {
        return typeName;
    }

    /** Returns the code stored in a meta row, which has four bits for it. */
    public int code() {
        return code;
    }

    /** Returns the type's plainest encoding in an RDB file. */
    public int rdbType() {
        return rdbType;
    }

    /** Returns whether a large value has one row per member, which commands find by its hash. */
    public boolean hasMembers() {
        return hasMembers;
    }

    /** Returns the type for a meta row's code. */
    public static ValueType of(int code) {
        if (code >= BY_CODE.length) {
            throw new IllegalArgumentException("no value type has code " + code);
        }
        return BY_CODE[code];
    }

    /** Returns the module type of that name, or null if Cairn does not support it. */
    public static @Nullable ValueType ofModule(String typeName) {
        for (ValueType type : BY_CODE) {
            if (type.rdbType == RDB_MODULE && type.typeName.equals(typeName)) {
                return type;
            }
        }
        return null;
    }
}
