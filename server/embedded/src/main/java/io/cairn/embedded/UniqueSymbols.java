package io.cairn.embedded;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Keeps a native library's static variables apart from those of another version of it.
 *
 * <p>GCC gives the static variables of inline functions and templates the binding {@code STB_GNU_UNIQUE}, and glibc
 * merges such symbols across the whole process, whichever class loader has loaded them. Two versions of RocksDB then
 * free each other's objects and abort the JVM. A weak symbol, which {@code -fno-gnu-unique} would have produced, is
 * resolved within its own library. The offsets are those of the ELF-64 specification.
 *
 * <p><i>Immutable.</i>
 */
final class UniqueSymbols {
    private static final byte[] ELF_64_LITTLE_ENDIAN = {0x7F, 'E', 'L', 'F', 2, 1};
    private static final int E_SHOFF = 0x28;
    private static final int E_SHENTSIZE = 0x3A;
    private static final int E_SHNUM = 0x3C;
    private static final int SH_TYPE = 4;
    private static final int SH_OFFSET = 0x18;
    private static final int SH_SIZE = 0x20;
    private static final int SHT_DYNSYM = 11;
    private static final int SYMBOL_BYTES = 24;
    private static final int ST_INFO = 4; // the binding is in its high four bits
    private static final int STB_WEAK = 2;
    private static final int STB_GNU_UNIQUE = 10;

    private UniqueSymbols() {}

    /** Makes the unique symbols of a library weak, in place. A file of another format is left as it is. */
    static byte[] weaken(byte[] library) {
        if (!Arrays.equals(Arrays.copyOf(library, ELF_64_LITTLE_ENDIAN.length), ELF_64_LITTLE_ENDIAN)) {
            return library;
        }
        ByteBuffer file = ByteBuffer.wrap(library).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < file.getChar(E_SHNUM); i++) {
            int section = Math.toIntExact(file.getLong(E_SHOFF)) + i * file.getChar(E_SHENTSIZE);
            if (file.getInt(section + SH_TYPE) != SHT_DYNSYM) {
                continue;
            }
            int start = Math.toIntExact(file.getLong(section + SH_OFFSET));
            int end = start + Math.toIntExact(file.getLong(section + SH_SIZE));
            for (int info = start + ST_INFO; info < end; info += SYMBOL_BYTES) {
                if ((library[info] & 0xFF) >>> 4 == STB_GNU_UNIQUE) {
                    library[info] = (byte) ((STB_WEAK << 4) | (library[info] & 0x0F));
                }
            }
        }
        return library;
    }
}
