package io.cairn.server.history;

/**
 * The short names by which histories show long values. A word that ends in {@code +} stands for 500 bytes, which makes
 * a string long and stores a collection in rows. One that ends in {@code ++} stands for 5,000 bytes, which does the
 * same to a list.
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
        int length = word.endsWith("++") ? 5000 : 500;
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
