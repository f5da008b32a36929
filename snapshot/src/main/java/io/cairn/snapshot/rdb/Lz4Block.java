package io.cairn.snapshot.rdb;

/**
 * Decodes one LZ4 block. Unlike the decoders of lz4-java, it allows matches in the blocks before it.
 *
 * <pre>
 *   block := ( token more-literals literal* distance(2) more-match )* token more-literals literal*
 * </pre>
 *
 * <p>The halves of the token are the number of literals, and the length of the match minus 4. The value 15 is continued by
 * bytes that are added to it, up to the first one below 255.
 */
final class Lz4Block {
    private static final int MIN_MATCH = 4;
    private static final int CONTINUED = 15;

    private final byte[] input;
    private final int end;
    private final long position;
    private int at;

    /** @param position the position in the file, for errors */
    Lz4Block(byte[] input, int length, long position) {
        this.input = input;
        this.end = length;
        this.position = position;
    }

    /** Writes to a range of {@code output}, which the earlier data precedes, and returns the end of what it has written. */
    int decode(byte[] output, int from, int limit) throws CorruptRdbException {
        int out = from;
        while (true) {
            int token = next();
            int literals = length(token >> 4);
            require(literals <= end - at && literals <= limit - out);
            System.arraycopy(input, at, output, out, literals);
            at += literals;
            out += literals;
            if (at == end) {
                return out;
            }
            int distance = next() | next() << Byte.SIZE;
            int left = length(token & CONTINUED) + MIN_MATCH;
            require(distance > 0 && distance <= out && left <= limit - out);
            for (int source = out - distance; left > 0; ) { // a match may repeat its own output
                int count = Math.min(left, out - source);
                System.arraycopy(output, source, output, out, count);
                out += count;
                left -= count;
            }
        }
    }

    /** The sum cannot overflow, because a block has at most 4 MiB. */
    private int length(int start) throws CorruptRdbException {
        int length = start;
        for (boolean continues = start == CONTINUED; continues; ) {
            int more = next();
            length += more;
            continues = more == 0xFF;
        }
        return length;
    }

    private int next() throws CorruptRdbException {
        require(at < end);
        return input[at++] & 0xFF;
    }

    private void require(boolean holds) throws CorruptRdbException {
        if (!holds) {
            throw new CorruptRdbException("Corrupt RDB: invalid LZ4 block", position);
        }
    }
}
