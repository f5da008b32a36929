package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.UsageClock;

/**
 * A key's META row together with its usage value for eviction ({@link UsageClock}).
 *
 * <p>Readers update the usage value without synchronization, because it need not be exact.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyNode extends RowNode {
    int usage;

    KeyNode(int hash, byte[] fullKey, byte[] row, int usage) {
        super(hash, fullKey, row);
        this.usage = usage;
    }
}
