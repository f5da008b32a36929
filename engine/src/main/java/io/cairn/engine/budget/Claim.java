package io.cairn.engine.budget;

import java.util.List;

/**
 * What a cache or a summary of the keys asks of the {@link MemoryPool}.
 *
 * <p><i>Immutable.</i>
 *
 * @param minBytes the size below which it stops working well
 * @param maxBytes the size beyond which it has no use for memory at present
 * @param savedReads the {@linkplain RecentCount recent} disk reads that it has saved
 */
public record Claim(long minBytes, long maxBytes, double savedReads) {
    /** Enough to find the rate of a division exactly, whatever the sizes are. */
    private static final int BISECTIONS = 160;

    /** Lowers the minimum to the maximum if it is larger. */
    public Claim {
        minBytes = Math.min(minBytes, maxBytes);
    }

    /** Returns the claim of a fixed size. */
    public static Claim exactly(long bytes) {
        return new Claim(bytes, bytes, 0);
    }

    /**
     * Divides memory, and returns the share of each claim. Their sum never exceeds {@code bytes}.
     *
     * <ul>
     *   <li>The minimums are granted first. If they do not all fit, the earlier claims take precedence.
     *   <li>The rest is divided in proportion to the saved reads, up to each maximum. A cache therefore grows for as long as
     *       its bytes save more reads than those of the others.
     *   <li>Memory is left over only if every claim has its maximum.
     * </ul>
     */
    public static long[] divide(long bytes, List<Claim> claims) {
        double low = 0;
        double high = Long.MAX_VALUE;
        for (int i = 0; i < BISECTIONS; i++) {
            double bytesPerRead = (low + high) / 2;
            double total = 0;
            for (Claim claim : claims) {
                total += (double) claim.shareAt(bytesPerRead);
            }
            if (total <= bytes) {
                low = bytesPerRead;
            } else {
                high = bytesPerRead;
            }
        }
        long[] shares = new long[claims.size()];
        long left = Math.max(0, bytes);
        for (int i = 0; i < shares.length; i++) {
            shares[i] = Math.min(left, claims.get(i).shareAt(low));
            left -= shares[i];
        }
        return shares;
    }

    /** Every claim counts one more read, so that an idle one gets the memory that no other needs. */
    private long shareAt(double bytesPerRead) {
        return minBytes + Math.min(maxBytes - minBytes, (long) (bytesPerRead * (savedReads + 1)));
    }
}
