package io.cairn.engine;

/**
 * Prepares for a promotion that the engine has accepted, before the engine changes anything.
 *
 * <p><i>Confined to the promoting thread.</i>
 */
@FunctionalInterface
public interface PromotionListener {
    /**
     * Called while all batches are excluded. An exception cancels the promotion.
     *
     * @param truncatesWal whether the WAL is about to be truncated at a command that cannot be applied
     */
    void accepted(boolean truncatesWal);
}
