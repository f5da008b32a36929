package io.cairn.server.search.schema;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The terms of one field of a document, in the order of their positions: the words of a text with their stems, or tags.
 *
 * <p><i>Immutable.</i>
 */
public final class Words {
    static final Words NONE = new Builder(0).build();

    private final byte[] bytes;
    private final int[] ends;
    private final int[] positions;
    private final int size;

    private Words(byte[] bytes, int[] ends, int[] positions, int size) {
        this.bytes = bytes;
        this.ends = ends;
        this.positions = positions;
        this.size = size;
    }

    /** Returns the number of terms. */
    public int size() {
        return size;
    }

    /** Returns the array that holds all terms. It must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns where a term starts in {@link #bytes}. */
    public int start(int index) {
        return index == 0 ? 0 : ends[index - 1];
    }

    /** Returns where a term ends in {@link #bytes}. */
    public int end(int index) {
        return ends[index];
    }

    /** Returns the position of a term. A stem follows its word, and has the same position. */
    public int position(int index) {
        return positions[index];
    }

    /** Returns a term as a byte string. */
    public String term(int index) {
        return new String(bytes, start(index), end(index) - start(index), StandardCharsets.ISO_8859_1);
    }

    /** Returns whether a term equals a byte string. */
    public boolean is(int index, String term) {
        int start = start(index);
        boolean isEqual = ends[index] - start == term.length();
        for (int i = 0; isEqual && i < term.length(); i++) {
            isEqual = (bytes[start + i] & 0xFF) == term.charAt(i);
        }
        return isEqual;
    }

    /** Returns the 64-bit FNV-1a hash of a term. */
    long hash(int index) {
        long hash = 0xCBF29CE484222325L;
        for (int i = start(index); i < end(index); i++) {
            hash = (hash ^ (bytes[i] & 0xFF)) * 0x100000001B3L;
        }
        return hash;
    }

    /** Collects terms. */
    static final class Builder {
        private byte[] bytes;
        private int[] ends = new int[4];
        private int[] positions = new int[4];
        private int length;
        private int size;

        Builder(int expectedBytes) {
            bytes = new byte[expectedBytes];
        }

        void add(String term, int position) {
            if (length + term.length() > bytes.length) {
                bytes = Arrays.copyOf(bytes, 2 * length + term.length());
            }
            if (size == ends.length) {
                ends = Arrays.copyOf(ends, 2 * size);
                positions = Arrays.copyOf(positions, 2 * size);
            }
            for (int i = 0; i < term.length(); i++) {
                bytes[length++] = (byte) term.charAt(i);
            }
            ends[size] = length;
            positions[size++] = position;
        }

        Words build() {
            return new Words(bytes, ends, positions, size);
        }
    }
}
