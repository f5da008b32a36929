package io.cairn.snapshot.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Base64;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG.Bits;
import org.junit.jupiter.api.Test;

/** Reads the frames of two other implementations, and corrupts them. */
class ValkeyLz4StreamTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** The {@link #text} in three linked blocks, from {@code lz4 -9 -B4 -BD -BX --content-size}. */
    private static final String LINKED = """
            BCJNGFxA3l8CAAAAAACvmgEAAPAHa2V5OjAgaGFzIHRoZSB2YWx1ZSAwChYAHzEWAAIfMhYAAh8zFgACHzQWAAIfNRYAAh82FgACHzcW
            AAIfOBYAAh85xgADD90ABA/eAAMeMd8ADyEB////////////////////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////////
            oh8xIQECHzEhAQIfMSEBAh8xIQECHzEhAQMfMSEBAx8xIQEDAhcAD0QABA8WAAIPQgADHzMWAAIeNBYADyEB////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////////
            //////////////////////////////////////////8CUCAxCmtla+LfloYBAAAPIQH/////iB8yIQEDHzIhAQMCFwAPRAAEDxYAAg9C
            AAMfMxYAAh80FgACHzUWAAIfNhYAAh83FgACHzgWAAIeOcYADyEB////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////////
            ////////////////pB8zIQECHzMhAQIfMyEBAh8zIQECHzMhAQIfMyEBAh8zIQECHzMhAQMfMyEBAx8zIQEDAhcAD0QABA4WAA8hAf//
            ////////////////////////////////////////////////////////////////////////////////////////////////////////
            /////////////////////////////////////////////////////3hQZSAzCmvAH5KOpwAAAA8hAf///////////xEfNCEBAh80IQEC
            HzQhAQMfNCEBAx80IQEDAhcAD0QABA8WAAIPQgADHzMWAAIfNBYAAh81FgACHjYWAA8hAf//////////////////////////////////
            ///////////////////////////////////////////////////////////////////////////////yUHVlIDQK50egOAAAAAAuPyQo""";

    private static byte[] text() {
        return IntStream.range(0, 7000)
                .mapToObj(i -> "key:" + i % 13 + " has the value " + i / 1500 + "\n")
                .collect(Collectors.joining())
                .getBytes(ISO_8859_1);
    }

    private static ByteArrayOutputStream envelope() {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes(new byte[] {'V', 'C', 'S', 1, 1, 0, 1});
        return file;
    }

    private static byte[] linked() {
        ByteArrayOutputStream file = envelope();
        file.writeBytes(Base64.getMimeDecoder().decode(LINKED));
        return file.toByteArray();
    }

    private static byte[] compressed(byte[] content, BLOCKSIZE size, Bits... flags) throws IOException {
        ByteArrayOutputStream file = envelope();
        try (OutputStream frame = new LZ4FrameOutputStream(file, size, content.length, flags)) {
            frame.write(content);
        }
        return file.toByteArray();
    }

    private static byte[] read(byte[] file) throws IOException {
        try (InputStream in = new ValkeyLz4Stream(new ByteArrayInputStream(file))) {
            return in.readAllBytes();
        }
    }

    /** Random bytes, in which stretches repeat earlier ones at any distance. */
    private static byte[] content(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        for (int at = 1; at < length / 2; at += random.nextInt(300)) {
            int distance = 1 + random.nextInt(Math.min(at, 1 << random.nextInt(17)));
            for (int end = Math.min(length, at + random.nextInt(600)); at < end; at++) {
                bytes[at] = bytes[at - distance];
            }
        }
        return bytes;
    }

    @Test
    void readsLinkedBlocksThatOnlyPaddingMayFollow() throws IOException {
        byte[] padded = Arrays.copyOf(linked(), linked().length + 100);
        assertArrayEquals(text(), read(linked()));
        assertArrayEquals(text(), read(padded));
        padded[padded.length - 1] = '*';
        assertThrows(CorruptRdbException.class, () -> read(padded));
    }

    @Seeded(runs = 20)
    void readsIndependentBlocksWithAnyOptions(long seed) throws IOException {
        Random random = new Random(seed);
        for (BLOCKSIZE size : BLOCKSIZE.values()) {
            byte[] content = content(random, random.nextInt(400_000));
            Bits[] flags = Stream.of(
                            Bits.BLOCK_INDEPENDENCE, Bits.BLOCK_CHECKSUM, Bits.CONTENT_CHECKSUM, Bits.CONTENT_SIZE)
                    .filter(flag -> flag == Bits.BLOCK_INDEPENDENCE || random.nextBoolean())
                    .toArray(Bits[]::new);
            assertArrayEquals(content, read(compressed(content, size, flags)));
        }
    }

    @Test
    void findsEveryTruncationAndFlippedBit() {
        byte[] file = linked();
        for (int bit = 0; bit < 8 * file.length; bit += Tier.choose(23, 1)) {
            byte[] flipped = file.clone();
            flipped[bit / 8] ^= (byte) (1 << bit % 8);
            assertThrows(CorruptRdbException.class, () -> read(flipped), "bit " + bit);
            byte[] cut = Arrays.copyOf(file, bit / 8);
            assertEquals(
                    cut.length,
                    assertThrows(CorruptRdbException.class, () -> read(cut)).position());
        }
    }

    @Seeded(runs = 10, longRuns = 1000)
    void changedBytesWithoutChecksumsGiveDataOrARefusalInBoundedMemory(long seed) throws IOException {
        Random random = new Random(seed);
        byte[] intact = compressed(
                Arrays.copyOf(text(), 1000 + random.nextInt(80_000)), BLOCKSIZE.SIZE_64KB, Bits.BLOCK_INDEPENDENCE);
        int refused = 0;
        for (int round = 0; round < 1000; round++) {
            byte[] file = intact.clone();
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                file[random.nextInt(file.length)] =
                        (byte) (random.nextBoolean() ? random.nextInt() : -random.nextInt(2));
            }
            long before = THREADS.getCurrentThreadAllocatedBytes();
            try {
                read(file);
            } catch (CorruptRdbException e) {
                refused++;
            }
            assertTrue(THREADS.getCurrentThreadAllocatedBytes() - before < 16 << 20, "round " + round);
        }
        assertTrue(refused > 200, "refused " + refused);
    }
}
