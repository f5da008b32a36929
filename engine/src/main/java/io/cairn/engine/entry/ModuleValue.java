package io.cairn.engine.entry;

import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A value in the form in which a Redis module saves it: an encoding version and a sequence of fields. Only the value's
 * type knows what the fields mean, so RDB files, digests and all other generic code handle every such type alike.
 *
 * <p>The fields can be read once. They may come from untrusted input.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface ModuleValue {
    /** The version of the type's encoding, from 0 to 1023. */
    int version();

    /** Returns the next field, or null after the last one. This skips the unread rest of a {@link Text}. */
    @Nullable
    Field next() throws IOException;

    /** Returns the next field, which must be of the given kind. */
    default <F extends Field> F next(Class<F> kind) throws IOException {
        Field field = next();
        if (!kind.isInstance(field)) {
            throw new InvalidException(field == null ? "a field is missing" : "a field is of the wrong kind");
        }
        return kind.cast(field);
    }

    /** Returns a value with the given fields. */
    static ModuleValue of(int version, List<Field> fields) {
        Iterator<Field> rest = fields.iterator();
        return new ModuleValue() {
            @Override
            public int version() {
                return version;
            }

            @Override
            public @Nullable Field next() {
                return rest.hasNext() ? rest.next() : null;
            }
        };
    }

    /** One field. */
    sealed interface Field {}

    /** A 64-bit integer, signed or not. */
    record Int(long value) implements Field {}

    /** A floating-point number. */
    record Real(double value) implements Field {}

    /** A string of any length, which is read in parts. The length must not size an allocation. */
    record Text(long length, InputStream bytes) implements Field {}

    /** Thrown when the fields are not a value of their type. */
    sealed class InvalidException extends IOException {
        private static final long serialVersionUID = 1;

        public InvalidException(String problem) {
            super(problem);
        }
    }

    /** Thrown for an encoding version that is not known, which a newer release of the module may have written. */
    final class UnknownEncodingException extends InvalidException {
        private static final long serialVersionUID = 1;

        public UnknownEncodingException(String problem) {
            super(problem);
        }
    }
}
