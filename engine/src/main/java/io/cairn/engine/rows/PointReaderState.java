package io.cairn.engine.rows;

/**
 * Whether a {@link DiskStore} reads cold keys in batches with its own reader, or why it leaves them to RocksDB.
 *
 * <p><i>Immutable.</i>
 */
public enum PointReaderState {
    /** The reader is in use. */
    RUNNING,
    /** The store has only just been opened, and needs the reader. */
    STARTING,
    /** The page cache can hold the store, and direct reads would bypass it. */
    STORE_FITS_MEMORY,
    /** The configuration rules out direct reads, or has no row cache. */
    DISABLED,
    /** It needs Linux on x86-64 or ARM64. */
    UNSUPPORTED_PLATFORM,
    /** The file system has no direct I/O. */
    NO_DIRECT_IO,
    /** The file system accepts direct reads, but serves them one at a time through the page cache. */
    SYNCHRONOUS_READS,
    /** A native library cannot be loaded. */
    NO_LIBRARY,
    /** The kernel lacks AIO, forbids it or has reached {@code fs.aio-max-nr}. */
    NO_AIO
}
