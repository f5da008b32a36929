package io.cairn.engine.entry;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Finds the {@link ValueType} that a server must support to execute a command.
 *
 * <p><i>Immutable.</i>
 */
public final class RequiredType {
    private static final ValueType[] WITH_PREFIX = Arrays.stream(ValueType.values())
            .filter(type -> type.isNewerThan(ValueType.BASELINE) && type != ValueType.TYPED_VECTORS)
            .toArray(ValueType[]::new);

    /** The index of the payload among the arguments of RESTORE. */
    private static final int PAYLOAD = 3;

    /** The payload of a module value starts with the RDB type, a length prefix and the {@link ModuleId}. */
    private static final int MODULE_ID_AT = 2;

    private RequiredType() {}

    /**
     * Returns the module type to which a command belongs or whose value it restores, and otherwise {@link
     * ValueType#BASELINE}. The first ten bytes of each argument suffice.
     */
    public static ValueType of(byte[]... args) {
        for (ValueType type : WITH_PREFIX) {
            if (startsWith(args[0], type.commandPrefix())) {
                return type;
            }
        }
        if (startsWith(args[0], "_ft.")) { // the forms that Redis 8 replicates
            return ValueType.INDEX;
        }
        return args.length > PAYLOAD && startsWith(args[0], "restore") ? ofPayload(args[PAYLOAD]) : ValueType.BASELINE;
    }

    private static ValueType ofPayload(byte[] payload) {
        if (payload.length < MODULE_ID_AT + Long.BYTES || payload[0] != ValueType.RDB_MODULE) {
            return ValueType.BASELINE;
        }
        ModuleId module = ModuleId.of(ByteBuffer.wrap(payload).getLong(MODULE_ID_AT));
        ValueType restored = ValueType.ofModule(module.name());
        return restored == null ? ValueType.BASELINE : restored;
    }

    private static boolean startsWith(byte[] name, String lowerCase) {
        int matched = 0;
        while (matched < Math.min(name.length, lowerCase.length())
                && (name[matched] | 0x20) == (lowerCase.charAt(matched) | 0x20)) {
            matched++;
        }
        return matched == lowerCase.length();
    }
}
