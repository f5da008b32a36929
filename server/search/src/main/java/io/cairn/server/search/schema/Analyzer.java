package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Splits values into terms by the rules of Redis, which queries share.
 *
 * <ul>
 *   <li>A word ends at a space, a tab or ASCII punctuation other than the underscore, unless a backslash precedes that.
 *       Other control characters, also line breaks, are removed.
 *   <li>Words are lowered, and stop words take no position. A word of four bytes or more is followed by its stem, with
 *       the {@link #STEM_MARK}, if that differs.
 *   <li>Tags are split at the separator, trimmed and lowered.
 * </ul>
 *
 * <p><i>Immutable.</i>
 */
public record Analyzer(String language, Set<String> stopWords) {
    /** Starts the term of a stem. No word contains it. */
    public static final char STEM_MARK = 1;

    /** The length at which terms and sort keys are {@linkplain #cut cut}. */
    public static final int MAX_TERM_BYTES = 4096;

    static final List<String> DEFAULT_STOP_WORDS =
            List.of(("a an and are as at be but by for if in into is it no not of on or"
                            + " such that the their then there these they this to was will with")
                    .split(" "));

    private static final int MIN_STEMMED_BYTES = 4;

    /** Keeps phrases from matching across the elements of an array. */
    private static final int POSITION_GAP = 100;

    /** Returns whether a byte belongs to a word without being escaped. */
    public static boolean isLetter(int c) {
        return c >= 0x80 || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    }

    /** Returns whether the text has a backslash at an index, followed by punctuation or white space. */
    public static boolean isEscape(String text, int at) {
        if (text.charAt(at) != '\\' || at + 1 == text.length()) {
            return false;
        }
        char next = text.charAt(at + 1);
        return next == '_' || (next >= '\t' && next <= '\r') || (next >= ' ' && next <= '~' && !isLetter(next));
    }

    /** Lowers by the rules of Unicode, or only the ASCII letters of what is not valid UTF-8. */
    public static String lower(String text) {
        if (Stemmer.isAscii(text)) {
            return text.toLowerCase(Locale.ROOT);
        }
        String decoded = ByteText.display(text);
        if (ByteText.of(decoded.getBytes(StandardCharsets.UTF_8)).equals(text)) {
            // Letter by letter, so that a prefix is lowered like the word that it begins.
            int[] lowered = decoded.codePoints().map(Character::toLowerCase).toArray();
            return ByteText.of(new String(lowered, 0, lowered.length).getBytes(StandardCharsets.UTF_8));
        }
        StringBuilder lowered = new StringBuilder(text.length());
        text.chars().forEach(c -> lowered.append((char) (c < 0x80 ? Character.toLowerCase(c) : c)));
        return lowered.toString();
    }

    /** Cuts a term or a sort key to the length that is indexed. */
    public static String cut(String term) {
        return term.length() > MAX_TERM_BYTES ? term.substring(0, MAX_TERM_BYTES) : term;
    }

    /** Returns whether a text may be the result of {@link #cut}. */
    public static boolean mayBeCut(String text) {
        return text.length() >= MAX_TERM_BYTES;
    }

    /** Returns the words of texts. An empty text is the empty word if {@code keepsEmpty}. */
    public Words words(List<String> texts, boolean stems, boolean keepsEmpty) {
        Words.Builder words =
                new Words.Builder(texts.stream().mapToInt(String::length).sum());
        Stemmer stemmer = stems ? new Stemmer(language) : null;
        StringBuilder word = new StringBuilder();
        int position = 0;
        for (String text : texts) {
            if (text.isEmpty() && keepsEmpty) {
                words.add("", position);
            }
            for (int at = 0; at < text.length(); ) {
                at = readWord(text, at, word);
                String term = cut(lower(word.toString()));
                if (term.isEmpty() || stopWords.contains(term)) {
                    continue;
                }
                words.add(term, position);
                String stem = stemmer == null || term.length() < MIN_STEMMED_BYTES ? term : stemmer.stem(term);
                if (!stem.equals(term)) {
                    words.add(STEM_MARK + stem, position);
                }
                position++;
            }
            position += POSITION_GAP;
        }
        return words.build();
    }

    /** Returns where the words of a text are. The word at position p extends from element 2p to before element 2p + 1. */
    public int[] offsets(String text) {
        IntStream.Builder offsets = IntStream.builder();
        StringBuilder word = new StringBuilder();
        for (int at = 0; at < text.length(); ) {
            int from = at;
            at = readWord(text, at, word);
            if (word.length() > 0 && !stopWords.contains(cut(lower(word.toString())))) {
                int start = text.indexOf(word.charAt(0), from);
                offsets.add(start).add(text.lastIndexOf(word.charAt(word.length() - 1), at - 1) + 1);
            }
        }
        return offsets.build().toArray();
    }

    /** Returns the index after the separator that ends the word. */
    private static int readWord(String text, int from, StringBuilder word) {
        word.setLength(0);
        int at = from;
        while (at < text.length()) {
            char c = text.charAt(at++);
            if (isLetter(c)) {
                word.append(c);
            } else if (isEscape(text, at - 1)) {
                word.append(text.charAt(at++));
            } else if (c == '\t' || (c >= ' ' && c <= '~' && c != '\\')) {
                break;
            }
        }
        return at;
    }

    /** Returns the tags of values. A separator of -1 does not split them. */
    static Words tags(List<String> values, int separator, boolean lowers, boolean keepsEmpty) {
        Words.Builder tags =
                new Words.Builder(values.stream().mapToInt(String::length).sum());
        for (String value : values) {
            for (int from = 0, to; from <= value.length(); from = to + 1) {
                to = separator < 0 ? -1 : value.indexOf(separator, from);
                to = to < 0 ? value.length() : to;
                String tag = trim(value, from, to);
                if (!tag.isEmpty() || keepsEmpty) {
                    tags.add(cut(lowers ? lower(tag) : tag), 0);
                }
            }
        }
        return tags.build();
    }

    private static String trim(String text, int from, int to) {
        int start = from;
        int end = to;
        while (start < end && isSpace(text.charAt(start))) {
            start++;
        }
        while (start < end && isSpace(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    /** Returns whether a byte is ASCII white space. */
    public static boolean isSpace(int c) {
        return c == ' ' || (c >= '\t' && c <= '\r');
    }
}
