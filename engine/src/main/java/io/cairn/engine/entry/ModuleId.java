package io.cairn.engine.entry;

/**
 * The 64 bits that name the type of a module value: nine characters of six bits, and ten bits of encoding version.
 *
 * <p><i>Immutable.</i>
 */
public record ModuleId(String name, int version) {
    private static final String ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private static final int CHARACTER_BITS = 6;
    private static final int VERSION_BITS = 10;

    /** Decodes an ID. */
    public static ModuleId of(long bits) {
        StringBuilder name = new StringBuilder();
        for (int shift = Long.SIZE - CHARACTER_BITS; shift >= VERSION_BITS; shift -= CHARACTER_BITS) {
            name.append(ALPHABET.charAt((int) (bits >>> shift) & (ALPHABET.length() - 1)));
        }
        return new ModuleId(name.toString(), (int) bits & ((1 << VERSION_BITS) - 1));
    }

    /** Encodes this ID. */
    public long bits() {
        long bits = 0;
        for (int i = 0; i < name.length(); i++) {
            bits = (bits << CHARACTER_BITS) | ALPHABET.indexOf(name.charAt(i));
        }
        return (bits << VERSION_BITS) | version;
    }
}
