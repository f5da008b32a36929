package io.cairn.server.history;

/**
 * The short names by which histories show long values. A word that ends in {@code +} stands for 1,020 bytes, which makes
 * a string long. A collection with one such word is packed, and with two it is within a few bytes of moving to rows. A
 * word that ends in {@code ++} stands for 5,000 bytes, which stores any collection in rows.
 *
 * <p><i>Immutable.</i>
 */
final class Words {
    private static final char END = '|';

    private Words() {}

    /** Returns the argument that is sent for a word. */
    static String expand(String word) {
        if (word.length() < 2 || !word.endsWith("+")) {
            return word;
        }
        int length = word.endsWith("++") ? 5000 : 1020;
        return (word + END).repeat(length).substring(0, length);
    }

    /** Returns the word for a received string, or a word that no model expects if the string is damaged. */
    static String shorten(String received) {
        int end = received.indexOf(END);
        if (end < 0) {
            return received;
        }
        String word = received.substring(0, end);
        return expand(word).equals(received) ? word : "damaged:" + word;
    }
}
