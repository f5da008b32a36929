package io.cairn.engine.entry;

import java.util.Arrays;
import java.util.List;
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
    JSON("ReJSON-RL", 6, "ReJSON", "json."),
    BLOOM("MBbloom--", 7, "bf", "bf."),

    /** The definitions of search indexes, which no key has. */
    INDEX("ft_index0", 8, "search", "ft.");

    /** The RDB type of all values that are transferred as a {@link ModuleValue}. */
    public static final int RDB_MODULE = 7;

    private static final ValueType[] BY_CODE = values();

    /** The last type that this release supports. */
    public static final ValueType NEWEST = BY_CODE[BY_CODE.length - 1];

    private static final List<ValueType> MODULES =
            ofKeys().stream().filter(type -> type.rdbType == RDB_MODULE).toList();

    private final String typeName;
    private final int code;
    private final int rdbType;
    private final boolean hasMembers;
    private final String module;
    private final String commandPrefix;

    ValueType(String typeName, int code, int rdbType, boolean hasMembers) {
        this(typeName, code, rdbType, hasMembers, "", "");
    }

    /** Declares a module type, with the name of its module and the prefix of its commands in lower case. */
    ValueType(String typeName, int code, String module, String commandPrefix) {
        this(typeName, code, RDB_MODULE, false, module, commandPrefix);
    }

    ValueType(String typeName, int code, int rdbType, boolean hasMembers, String module, String commandPrefix) {
        if (code != ordinal()) {
            throw new AssertionError("value types must be declared in the order of their codes");
        }
        this.typeName = typeName;
        this.code = code;
        this.rdbType = rdbType;
        this.hasMembers = hasMembers;
        this.module = module;
        this.commandPrefix = commandPrefix;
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

    /** Returns the name of the Redis module that has this type, or an empty string for a built-in type of Redis. */
    public String module() {
        return module;
    }

    /** Returns the types that a key can have. */
    public static List<ValueType> ofKeys() {
        return Arrays.stream(BY_CODE).filter(type -> type != INDEX).toList();
    }

    /** Returns the module types that a key can have. */
    public static List<ValueType> modules() {
        return MODULES;
    }

    /** Returns the type for a meta row's code. */
    public static ValueType of(int code) {
        if (code >= BY_CODE.length) {
            throw new IllegalArgumentException("no value type has code " + code);
        }
        return BY_CODE[code];
    }

    /** Returns the module type to which a command belongs, or null. The first five bytes of its name suffice. */
    public static @Nullable ValueType ofCommand(byte[] name) {
        for (ValueType type : BY_CODE) {
            if (type.rdbType == RDB_MODULE && startsWith(name, type.commandPrefix)) {
                return type;
            }
        }
        return startsWith(name, "_ft.") ? INDEX : null; // the forms that Redis 8 replicates
    }

    private static boolean startsWith(byte[] name, String lowerCase) {
        int matched = 0;
        while (matched < Math.min(name.length, lowerCase.length())
                && (name[matched] | 0x20) == (lowerCase.charAt(matched) | 0x20)) {
            matched++;
        }
        return matched == lowerCase.length();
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
