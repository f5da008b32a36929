package io.cairn.engine.rows;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Encodes the key of a row in {@link Family#META}: the namespace (4 bytes, big-endian), then the key name.
 *
 * <p><i>Immutable.</i>
 */
public final class MetaKey {
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** The length of the namespace prefix. */
    public static final int NAMESPACE_BYTES = 4;

    private MetaKey() {}

    /** Concatenates namespace and name. */
    public static byte[] of(int namespace, byte[] name) {
        byte[] full = new byte[NAMESPACE_BYTES + name.length];
        INT.set(full, 0, namespace);
        System.arraycopy(name, 0, full, NAMESPACE_BYTES, name.length);
        return full;
    }

    /** Extracts the key name. */
    public static byte[] name(byte[] full) {
        return Arrays.copyOfRange(full, NAMESPACE_BYTES, full.length);
    }

    /** Extracts the namespace. */
    public static int namespace(byte[] full) {
        return (int) INT.get(full, 0);
    }
}
