package io.cairn.engine.rows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks that a scan loses exactly the keys of a corrupt block, whatever prefixes they share with other keys. */
class SkippingCursorTest {
    private static final List<String> PREFIXES =
            List.of("", "a", "application:session:", "p".repeat(400), "z\u00ff\u00ff\u00ff", "z\0\0\0");

    @Seeded(runs = 50)
    void skipsOnlyTheCorruptBlock(long seed) {
        Random random = new Random(seed);
        NavigableSet<String> keys = new TreeSet<>();
        while (keys.size() < 300) {
            keys.add(PREFIXES.get(random.nextInt(PREFIXES.size())) + random.nextInt(1 << random.nextInt(20)));
        }
        List<String> expected = new ArrayList<>(keys);
        int first = random.nextBoolean() ? 0 : random.nextInt(expected.size());
        List<String> block = expected.subList(first, Math.min(expected.size(), first + 1 + random.nextInt(60)));
        NavigableSet<String> corrupt = new TreeSet<>(block);
        block.clear();

        List<String> found = new ArrayList<>();
        NavigableSet<String> reported = new TreeSet<>();
        try (SkippingCursor cursor = new SkippingCursor(
                from -> new Keys(keys, corrupt, text(from)),
                new byte[0],
                new byte[] {(byte) 0x80},
                (low, high) -> reported.addAll(keys.subSet(text(low), text(high))))) {
            for (; cursor.valid(); cursor.next()) {
                found.add(text(cursor.key()));
            }
        }
        assertEquals(expected, found);
        assertEquals(corrupt, reported);
    }

    private static String text(byte[] key) {
        return new String(key, ISO_8859_1);
    }

    /** A forward cursor that fails when it reaches a corrupt key. */
    private static final class Keys implements RowCursor {
        private final NavigableSet<String> keys;
        private final NavigableSet<String> corrupt;
        private final String from;
        private @Nullable String current;

        Keys(NavigableSet<String> keys, NavigableSet<String> corrupt, String from) {
            this.keys = keys;
            this.corrupt = corrupt;
            this.from = from;
        }

        @Override
        public void seek(byte[] key) {
            current = keys.ceiling(text(key));
            if (current != null && corrupt.contains(current)) {
                throw new CorruptStoreException("block checksum mismatch");
            }
        }

        @Override
        public void seekToFirst() {
            seek(from.getBytes(ISO_8859_1));
        }

        @Override
        public void next() {
            seek(RowCursor.successor(key()));
        }

        @Override
        public boolean valid() {
            return current != null;
        }

        @Override
        public byte[] key() {
            return String.valueOf(current).getBytes(ISO_8859_1);
        }

        @Override
        public byte[] value() {
            return key();
        }

        @Override
        public void seekToLast() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void seekForPrev(byte[] key) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void prev() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {
            current = null;
        }
    }
}
