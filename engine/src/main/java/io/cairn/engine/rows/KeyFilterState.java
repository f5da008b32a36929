package io.cairn.engine.rows;

/**
 * Whether a {@link DiskStore} can tell that a key is absent without a lookup in RocksDB.
 *
 * <p><i>Immutable.</i>
 */
public enum KeyFilterState {
    /** The filter is in use. */
    READY,
    /** The filter will be in use when a scan of the keys has ended. */
    BUILDING,
    /** The filter does not fit into memory at present, or the keys could not be scanned. */
    OFF
}
