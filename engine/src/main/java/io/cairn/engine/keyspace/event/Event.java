package io.cairn.engine.keyspace.event;

/**
 * Classes of keyspace events, each with its letter in {@code notify-keyspace-events}.
 *
 * <p><i>Immutable.</i>
 */
public enum Event {
    /** Type-independent events such as del, rename_from and expire. */
    GENERIC('g'),
    STRING('$'),
    LIST('l'),
    SET('s'),
    HASH('h'),
    SORTED_SET('z'),
    /** A key expired. */
    EXPIRED('x'),
    /** A key was evicted. */
    EVICTED('e'),
    STREAM('t'),
    /** A read found no key. Not included in {@code A}. */
    KEY_MISS('m'),
    /** The events of the JSON commands, which come from a module in Redis. */
    MODULE('d'),
    /** A key was created. Not included in {@code A}. */
    NEW('n'),
    /** A new value replaced the value of a key. Not included in {@code A}. */
    OVERWRITTEN('o'),
    /** The new value has a different type from the one it replaced. Not included in {@code A}. */
    TYPE_CHANGED('c');

    private final char letter;

    Event(char letter) {
        this.letter = letter;
    }

    /** Returns the class's letter in the configuration. */
    public char letter() {
        return letter;
    }

    /** Returns the class's bit in a set of classes. */
    public int bit() {
        return 1 << ordinal();
    }
}
