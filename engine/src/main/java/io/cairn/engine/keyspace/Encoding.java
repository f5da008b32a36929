package io.cairn.engine.keyspace;

import io.cairn.engine.entry.ValueType;

/**
 * The encoding of a value, named as in OBJECT ENCODING. The ordinal is stored on disk and must never change.
 *
 * <p>Whether the elements are packed in the meta row or have rows of their own is a separate bit
 * ({@link MetaRow#inRows}). A packed list is stored as {@link #QUICKLIST} and a packed set of strings as
 * {@link #HASHTABLE}; clients see both as {@code listpack}.
 *
 * <p><i>Immutable.</i>
 */
public enum Encoding {
    INT("int"),
    EMBSTR("embstr"),
    RAW("raw"),
    QUICKLIST("quicklist"),
    INTSET("intset"),
    HASHTABLE("hashtable"),
    LISTPACK("listpack"),
    SKIPLIST("skiplist"),
    LISTPACKEX("listpackex"),
    STREAM("stream");

    private static final Encoding[] BY_CODE = values();

    private final String objectEncoding;

    Encoding(String objectEncoding) {
        this.objectEncoding = objectEncoding;
    }

    /** The name that OBJECT ENCODING replies for a value of that type and layout. */
    String objectEncoding(ValueType type, boolean inRows) {
        boolean hasListpack = this == QUICKLIST || (this == HASHTABLE && type == ValueType.SET);
        return (hasListpack && !inRows ? LISTPACK : this).objectEncoding;
    }

    static Encoding of(int code) {
        return BY_CODE[code];
    }
}
