package io.cairn.platform.heap;

/**
 * Every limit that depends on the size of the heap.
 *
 * <pre>
 *   the server itself              16 MiB
 *   of the rest, the spare heap    5/8 for the {@link HeapBudget}, and at most 3/8 for the fixed shares
 * </pre>
 *
 * <p>The limit of a consumer of the budget is what it may use if it is alone, so these limits add up to more than the
 * budget. Each consumer enforces its own limit.
 *
 * <p>The build rejects reads of the heap's size outside this class. Two rules keep other memory within these limits:
 *
 * <ul>
 *   <li>A buffer that grows reserves its old and its new array, which exist together ({@code TextBuffer}), or consists of
 *       chunks ({@code LuaBuffer}).
 *   <li>A name can have 1 MiB, so a batch, queue or sample of names is limited by their bytes, or shortens them.
 * </ul>
 *
 * <p><i>Immutable.</i>
 */
public enum HeapLimit {
    // ---- fixed shares

    /** The range cache. */
    RANGE_CACHE(Kind.FIXED, ofSpare(1, 8)),
    /** The filter of hot rows, while it is saved or the row cache is refilled. */
    HOT_ROWS(Kind.FIXED, ofSpare(1, 16)),
    /** The collections that wait for the refill of the row cache. */
    REFILL_QUEUE(Kind.FIXED, ofSpare(1, 32).atMostMib(8)),
    /** The versions of completely cached collections. */
    COMPLETE_COLLECTIONS(Kind.FIXED, ofSpare(1, 32).atMostMib(4)),
    /** The keys whose writes wait for replicas. */
    PENDING_KEYS(Kind.FIXED, ofSpare(1, 32)),
    /** The queue of active expiry. */
    EXPIRY_QUEUE(Kind.FIXED, ofSpare(1, 32).atMostMib(32)),
    /** The positions of SCAN cursors. */
    SCAN_CURSORS(Kind.FIXED, ofSpare(1, 32).atMostMib(24)),
    /** The ranges that are known to be empty, in all column families. */
    GAPS(Kind.FIXED, ofSpare(3, 128).atMostMib(24)),

    // ---- consumers of the budget

    /** Large requests, replies and uncommitted writes, unless {@code maxmemory-clients} is set. */
    CLIENTS(Kind.TEMPORARY, ofSpare(1, 2)),
    /** The Lua values of all scripts in progress. */
    RUNNING_SCRIPTS(Kind.TEMPORARY, ofHeap(1, 4)),
    /** A command or transaction that is replayed. */
    APPLIER(Kind.TEMPORARY, ofSpare(3, 4)),
    /** The commands that a replay reads ahead, and their keys. */
    REPLAY_WINDOW(Kind.TEMPORARY, ofSpare(1, 12).atMostMib(16)),
    /** The copies of one element that is read from a checkpoint or from RDB data. */
    ELEMENT(Kind.TEMPORARY, ofHeap(1, 2)),
    /** The large rows of the write buffer. The limit triggers a flush, and only the excess is reserved. */
    UNFLUSHED_ROWS(Kind.TEMPORARY, ofHeap(1, 64).atMostMib(16)),
    /** The encoded chunks that wait to be sent in one full resync. It can take hours, so others cannot wait for it. */
    SNAPSHOT_CHUNKS(Kind.RESIDENT, ofHeap(1, 16)),
    /** The keys that one snapshot sorts by version before it uses a file. */
    SNAPSHOT_SORT(Kind.RESIDENT, ofHeap(1, 32).atMostMib(64)),
    /** A repair's index of the row cache. */
    REPAIR_INDEX(Kind.TEMPORARY, ofSpare(1, 4)),
    /** The cached rows of the collection that a repair is sorting. */
    REPAIR_SORT(Kind.TEMPORARY, ofHeap(1, 8)),
    /** The names of the keys that a repair cannot read. */
    REPAIR_LOST_KEYS(Kind.TEMPORARY, ofHeap(1, 16)),
    /** Scripts from SCRIPT LOAD. */
    LOADED_SCRIPTS(Kind.STORED, ofHeap(1, 8)),
    /** Cached scripts from EVAL. */
    EVALUATED_SCRIPTS(Kind.STORED, ofHeap(1, 16)),
    /** The code of function libraries. */
    FUNCTIONS(Kind.STORED, ofHeap(1, 16)),
    /** The Lua values of idle interpreters, such as the variables of function libraries. */
    IDLE_INTERPRETERS(Kind.RESIDENT, ofHeap(1, 4)),
    /** ACL users. */
    USERS(Kind.STORED, ofHeap(1, 8)),
    /** The rows that SPACESAMPLE has drawn. It can take minutes, so others cannot wait for it. */
    SPACE_SAMPLE(Kind.RESIDENT, ofHeap(1, 8).atMostMib(12)),
    /** The data of {@code engine memory}. */
    DATASET(Kind.RESIDENT, ofHeap(3, 4)),

    // ---- consumers of the budget in search

    /** The writes that wait for the indexer. */
    SEARCH_BACKLOG(Kind.TEMPORARY, ofSpare(1, 16)),
    /** The unflushed documents of all indexes. */
    SEARCH_BUFFERS(Kind.TEMPORARY, ofSpare(1, 8).atMostMib(64)),
    /** The one document that is being analyzed and indexed. */
    SEARCH_DOCUMENT(Kind.TEMPORARY, ofSpare(5, 8)),
    /** The graph of a vector field while it is built. */
    SEARCH_GRAPH(Kind.TEMPORARY, ofSpare(1, 5)),
    /** A command that is read from the WAL for the indexes to catch up, and the keys that are collected there. */
    SEARCH_CATCH_UP(Kind.TEMPORARY, ofHeap(1, 8)),
    /** The cursors of aggregations. */
    SEARCH_CURSORS(Kind.STORED, ofSpare(1, 8)),

    // ---- thresholds

    /** The size from which a request, row or reply needs a reservation. */
    LARGE_VALUE(Kind.THRESHOLD, ofHeap(1, 256).atMostMib(1)),
    /** The smaller rows that all reading threads together hold without a reservation. */
    UNRESERVED_READS(Kind.THRESHOLD, ofHeap(1, 4)),
    /** The size from which a snapshot streams a string. */
    LONG_STRING(Kind.THRESHOLD, ofHeap(1, 16).atMostMib(16)),
    /** The size from which the change feed divides a transaction into parts. */
    CHANGES_PART(Kind.THRESHOLD, ofHeap(1, 32).atMostMib(32)),
    /** The arguments that MONITOR shows of one command. While their line is built, it takes up to twelve times as much. */
    MONITORED_ARGUMENTS(Kind.THRESHOLD, ofHeap(1, 256).atMostMib(64)),
    /** A buffer of which each thread has one. */
    THREAD_BUFFER(Kind.THRESHOLD, ofHeap(1, 1024).atMostMib(1)),
    /** The output of a client from which even short strings are referenced instead of copied. */
    COPIED_OUTPUT(Kind.THRESHOLD, ofHeap(1, 32)),
    /** The names by which RANDOMKEY finds the keys of one database. Their index takes up to twice as much. */
    KEY_SAMPLE(Kind.THRESHOLD, ofHeap(1, 64).atMostMib(4)),
    /** The oldest pending entries of the consumer groups that are read with CLAIM. */
    OLDEST_DELIVERIES(Kind.THRESHOLD, ofHeap(1, 64).atMostMib(16)),
    /** The keys of all sessions of HOTKEYS. */
    HOT_KEYS(Kind.THRESHOLD, ofHeap(1, 32).atMostMib(16)),
    /** The long first and last keys of all SST files, from which their listings shorten them. A few listings exist. */
    FILE_KEYS(Kind.THRESHOLD, ofHeap(1, 64)),
    /** The table of key locks, which is part of the server itself. */
    KEY_LOCKS(Kind.THRESHOLD, ofHeap(1, 64).atMostMib(2)),
    /** The cache of word stems, which is part of the server itself. */
    STEMS(Kind.THRESHOLD, ofSpare(1, 48).atMostMib(4)),
    /** The lowest limit for the buffers of all clients, which are part of {@link #CLIENTS}. */
    CLIENT_BUFFERS(Kind.THRESHOLD, ofHeap(1, 8).atMostMib(32)),
    /** The uncommitted rows from which a batch moves them to temporary files. They are part of {@link #CLIENTS}. */
    UNSPILLED_ROWS(Kind.THRESHOLD, ofSpare(1, 8).atMostMib(64)),
    /** The uncommitted rows from which a commit bypasses the write buffer. */
    BUFFERED_COMMIT(Kind.THRESHOLD, ofSpare(1, 4)),
    /** The rows that a command sorts before it writes an SST file. */
    COMMAND_SORT(Kind.THRESHOLD, ofHeap(1, 32).atMostMib(32)),
    /** The records that a digest or a tool sorts before it uses a file. */
    EXTERNAL_SORT(Kind.THRESHOLD, ofHeap(1, 16).atMostMib(128)),
    /** The changes that are resent for a value that is migrated in chunks. */
    RESENT_CHANGES(Kind.THRESHOLD, ofHeap(1, 64).atMostMib(64)),
    /** The table that finds duplicate elements in a serialized collection. */
    DUPLICATE_CHECK(Kind.THRESHOLD, ofHeap(1, 64).atMostMib(8)),
    /** The long members that are remembered while a sorted set is loaded. Their keys take up to as much again. */
    LONG_MEMBERS(Kind.THRESHOLD, ofHeap(1, 16).atMostMib(64)),
    /** The decompressed nodes of a serialized list that are buffered to count its elements. */
    LIST_NODES(Kind.THRESHOLD, ofHeap(1, 16).atMostMib(16)),
    /** The names of one JSON object while its index is built. */
    JSON_NAMES(Kind.THRESHOLD, ofSpare(5, 8)),
    /** The hash templates of an RDB that is being read. */
    HASH_TEMPLATES(Kind.THRESHOLD, ofHeap(1, 16)),
    /** The key names of an imported AOF file. No client is served meanwhile. */
    IMPORTED_KEYS(Kind.THRESHOLD, ofHeap(1, 6)),
    /** The sample of one column family in a tool's size estimate. */
    SIZE_SAMPLE(Kind.THRESHOLD, ofHeap(1, 16).atMostMib(32)),
    /** The part of the {@link #DATASET} that takes the place of the caches, which that engine does not have. */
    UNCOUNTED_DATASET(Kind.THRESHOLD, ofHeap(1, 4)),

    // ---- memory outside the heap that is sized in proportion to it

    /** One memtable. */
    MEMTABLE(Kind.THRESHOLD, ofHeap(1, 8).atMostMib(1024)),
    /** Each of the three buffers for the temporary files of a large write. */
    SPILL_BUFFER(Kind.THRESHOLD, ofHeap(1, 24).atMostMib(16)),
    /** The blobs that the threads of a scan read at once. */
    SCANNED_BLOBS(Kind.THRESHOLD, ofSpare(1, 4));

    /** How a limit relates to the budget. */
    enum Kind {
        /** Always available to its owner, outside the budget. */
        FIXED,
        /** Reserved for work that ends by itself, so others can wait for it. */
        TEMPORARY,
        /** Reserved until a client deletes something, so others cannot wait for it. */
        STORED,
        /** Like {@link #STORED}, but only recorded, and not part of the limit for stored objects. */
        RESIDENT,
        /** A size at which an operation changes its method. It sets no heap aside. */
        THRESHOLD
    }

    private static final long SERVER_BYTES = 16 << 20;

    /** The system property in which the launcher passes {@link #HEADROOM_BYTES}. */
    public static final String HEADROOM_PROPERTY = "cairn.heap.headroom";

    /** The part of the JVM's heap that no limit counts on. */
    public static final long HEADROOM_BYTES = Long.getLong(HEADROOM_PROPERTY, 0);

    /** It is read once, because the JVM's figure varies with the sizes of the survivor spaces. */
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory() - HEADROOM_BYTES;

    private final Kind kind;

    @SuppressWarnings("ImmutableEnumChecker") // It is a record of primitives.
    private final Size size;

    private record Size(boolean isOfSpare, int numerator, int denominator, long maxBytes) {
        Size atMostMib(long mebibytes) {
            return new Size(isOfSpare, numerator, denominator, mebibytes << 20);
        }
    }

    HeapLimit(Kind kind, Size size) {
        this.kind = kind;
        this.size = size;
    }

    private static Size ofHeap(int numerator, int denominator) {
        return new Size(false, numerator, denominator, Long.MAX_VALUE);
    }

    private static Size ofSpare(int numerator, int denominator) {
        return new Size(true, numerator, denominator, Long.MAX_VALUE);
    }

    /** Returns the size of the heap without its headroom, for reports and settings. A limit needs a constant here. */
    public static long heapBytes() {
        return HEAP_BYTES;
    }

    static long spareBytes(long heapBytes) {
        return Math.max(SERVER_BYTES, heapBytes - SERVER_BYTES);
    }

    /** Returns the limit in this process. */
    public long bytes() {
        return bytes(HEAP_BYTES);
    }

    /** Returns the limit for a heap of the given size. */
    public long bytes(long heapBytes) {
        long base = size.isOfSpare ? spareBytes(heapBytes) : heapBytes;
        return Math.min(size.maxBytes, base / size.denominator * size.numerator);
    }

    Kind kind() {
        return kind;
    }
}
