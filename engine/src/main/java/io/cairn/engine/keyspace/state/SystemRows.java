package io.cairn.engine.keyspace.state;

import java.nio.ByteBuffer;

/**
 * The keys of the rows that the keyspace uses for its own bookkeeping.
 *
 * <pre>
 *   EXPIRES  expiry millis(8) namespace(4) key       the expiry index, in time order
 *   EXPIRES  expiry millis(8) namespace(4) key       with the namespace's top bit set: a hash's earliest field expiry
 *   SYSTEM   'v' version(8)                          the rows of this version are garbage
 *   SYSTEM   'n' namespace(4)                        the keys of this namespace are garbage
 *   SYSTEM   's' slot(2), 'd' database(2)            the key counts of a slot or database, see {@link AppliedState}
 *   SYSTEM   'm' first namespace(4) end(4)           the keys of these namespaces are copies: their meta rows are
 *                                                    garbage, but their element rows are not
 *   SYSTEM   'F' name                                a function library: format(1) code
 *   SYSTEM   'I' name                                the definition of a search index
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class SystemRows {
    /** The value of rows that consist only of a key. */
    public static final byte[] EMPTY = new byte[0];

    /** First byte of a garbage version's key. */
    public static final byte TRASHED_VERSION = 'v';

    /** First byte of a garbage namespace's key. */
    public static final byte TRASHED_NAMESPACE = 'n';

    /** First byte of the key that marks copies. */
    public static final byte COPIES = 'm';

    /** First byte of the key of an index definition. */
    public static final byte INDEX = 'I';

    /** First byte of the key of a slot's counts. */
    static final byte SLOT = 's';

    /** First byte of the key of a database's counts. */
    static final byte DATABASE = 'd';

    private SystemRows() {}

    /** Returns a key after the rows of all keys and elements, whose namespaces and versions are not negative. */
    public static byte[] upperBound() {
        return new byte[] {(byte) 0x80};
    }

    /** SYSTEM key that marks the keys of some namespaces as copies. */
    public static byte[] copies(int first, int end) {
        return ByteBuffer.allocate(9).put(COPIES).putInt(first).putInt(end).array();
    }

    /** Returns the EXPIRES key for a key's expiry time. Times sort as unsigned, so they must not be negative. */
    public static byte[] expiry(long dueMillis, int namespace, byte[] key) {
        return ByteBuffer.allocate(12 + key.length)
                .putLong(dueMillis)
                .putInt(namespace)
                .put(key)
                .array();
    }

    /** The namespace flag of an EXPIRES entry that refers to a hash's fields rather than to the key. */
    public static final int OF_FIELDS = 0x8000_0000;

    /** Returns the EXPIRES key for a hash's earliest field expiry. */
    public static byte[] fieldsExpiry(long dueMillis, int namespace, byte[] key) {
        return expiry(dueMillis, namespace | OF_FIELDS, key);
    }

    /** META key: namespace and key. */
    public static byte[] meta(int namespace, byte[] key) {
        return ByteBuffer.allocate(4 + key.length).putInt(namespace).put(key).array();
    }

    /** First META key of a namespace; that of {@code namespace + 1} ends it. */
    public static byte[] namespaceStart(int namespace) {
        return ByteBuffer.allocate(4).putInt(namespace).array();
    }

    /** First ROWS or SCORES key of a version; that of {@code version + 1} ends it. */
    public static byte[] versionStart(long version) {
        return ByteBuffer.allocate(8).putLong(version).array();
    }

    /** SYSTEM key that marks a version as garbage. */
    public static byte[] trashedVersion(long version) {
        return ByteBuffer.allocate(9).put(TRASHED_VERSION).putLong(version).array();
    }

    /**
     * SYSTEM key that marks a namespace as garbage; its value is the META key up to which it is collected, or empty.
     */
    public static byte[] trashedNamespace(int namespace) {
        return ByteBuffer.allocate(5).put(TRASHED_NAMESPACE).putInt(namespace).array();
    }
}
