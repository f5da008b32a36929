package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.ModuleValue;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tagged fields of a module, which need no knowledge of that module.
 *
 * <pre>
 *   fields := ( SINT length | UINT length | FLOAT 4 bytes | DOUBLE 8 bytes | STRING string )* EOF
 * </pre>
 */
final class ModuleFields implements ModuleValue {
    private final RdbSource source;
    private final int version;
    private @Nullable Field last;
    private boolean isAtEnd;

    ModuleFields(RdbSource source, int version) {
        this.source = source;
        this.version = version;
    }

    @Override
    public int version() {
        return version;
    }

    @Override
    public @Nullable Field next() throws IOException {
        if (isAtEnd) {
            return null;
        }
        if (last instanceof Text text) {
            text.bytes().transferTo(OutputStream.nullOutputStream());
        }
        long tag = source.length();
        last = switch ((int) Math.min(tag, Integer.MAX_VALUE)) {
            case RdbCodes.MODULE_EOF -> null;
            case RdbCodes.MODULE_SINT, RdbCodes.MODULE_UINT -> new Int(source.number());
            case RdbCodes.MODULE_FLOAT -> new Real(Float.intBitsToFloat(source.intLittleEndian()));
            case RdbCodes.MODULE_DOUBLE -> new Real(Double.longBitsToDouble(source.longLittleEndian()));
            case RdbCodes.MODULE_STRING -> source.text();
            default -> throw source.corrupt("module data with tag=" + tag);
        };
        isAtEnd = last == null;
        return last;
    }

    /** Skips the fields that have not been read. */
    void skip() throws IOException {
        while (!isAtEnd) {
            next();
        }
    }
}
