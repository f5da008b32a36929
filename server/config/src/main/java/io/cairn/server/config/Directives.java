package io.cairn.server.config;

import io.cairn.engine.keyspace.BloomDefaults;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;
import java.util.List;
import java.util.stream.Stream;

/**
 * Cairn's directives. {@code conf/cairn.conf} is generated from these declarations.
 *
 * <p>A directive has the same name as in Redis if Redis has it. The directives of Redis that Cairn ignores are in
 * {@link RedisDirectives}.
 *
 * <p><i>Immutable.</i>
 */
public final class Directives {
    private static final long MAX_INT = Integer.MAX_VALUE;

    private static final Section NETWORK = new Section("network");

    public static final Directive BIND = NETWORK.directive(Kind.WORDS, "bind", "* -::*")
            .doc("Addresses to listen on; * for all. An address with a leading - is skipped if it is not available.");
    public static final Directive SOURCE_ADDRESS = NETWORK.directive(Kind.TEXT, "bind-source-addr", "")
            .doc("Source address of connections to primaries and other nodes; empty to let the system choose.");
    public static final Directive PORT = NETWORK.directive(Kind.INTEGER, "port", "6379")
            .range(0, 65535)
            .doc("TCP port to listen on; 0 disables it.");
    public static final Directive UNIXSOCKET = NETWORK.directive(Kind.TEXT, "unixsocket", "")
            .fixed()
            .doc("Path of a Unix socket to listen on as well. A relative path is relative to dir.");
    public static final Directive UNIXSOCKETPERM = NETWORK.directive(Kind.TEXT, "unixsocketperm", "0")
            .fixed()
            .doc("Permissions of the Unix socket in octal; 0 leaves them to the umask.");
    public static final Directive TCP_BACKLOG = NETWORK.directive(Kind.INTEGER, "tcp-backlog", "511")
            .range(0, MAX_INT)
            .fixed()
            .doc("Length of the kernel's queue of connections that have not been accepted yet.");
    public static final Directive TCP_KEEPALIVE = NETWORK.directive(Kind.INTEGER, "tcp-keepalive", "300")
            .range(0, MAX_INT)
            .shared()
            .doc(
                    "Idle time in seconds after which TCP keepalive probes are sent to a client; 0 disables them. Applies to new connections.");
    public static final Directive TIMEOUT = NETWORK.directive(Kind.INTEGER, "timeout", "0")
            .range(0, MAX_INT)
            .shared()
            .doc("Seconds after which an idle client is disconnected; 0 for never.");
    public static final Directive MAXCLIENTS = NETWORK.directive(Kind.INTEGER, "maxclients", "10000")
            .range(1, 4294967295L)
            .shared()
            .doc("Maximum number of connected clients. It is lowered if the limit on open files is too low.");
    public static final Directive PROTECTED_MODE = NETWORK.directive(Kind.YES_NO, "protected-mode", "yes")
            .doc(
                    "Whether clients and cluster bus peers on other machines are rejected while the default user has no password.");
    public static final Directive IO_TRANSPORT = NETWORK.directive(Kind.CHOICE, "io-transport", "auto")
            .choices("auto", "epoll", "io_uring", "nio")
            .fixed()
            .doc("I/O multiplexing API of the event loops; auto selects epoll if it is available, otherwise nio.");
    public static final Directive IO_THREADS = NETWORK.directive(Kind.INTEGER, "io-threads", "0")
            .range(0, 256)
            .fixed()
            .doc("Number of event loops, which read, execute and answer commands; 0 for one per CPU up to 4, and"
                    + " from 8 CPUs for half of them, up to 16. Values above 64 count as 64.");
    public static final Directive DISK_THREADS = NETWORK.directive(Kind.INTEGER, "disk-threads", "0")
            .range(0, 128)
            .fixed()
            .doc(
                    "Number of threads for commands that wait for disk I/O, and also for prefetching; 0 for 16 to 128, depending on the latency of the disk.");
    public static final Directive QUERY_LIMIT = NETWORK.directive(
                    Kind.MEMORY, "client-query-buffer-limit", "1073741824")
            .range(1048576, Long.MAX_VALUE)
            .shared()
            .doc(
                    "Maximum size of one request, or of all pending requests of a client. A client that exceeds it is disconnected.");
    public static final Directive MAX_BULK = NETWORK.directive(Kind.MEMORY, "proto-max-bulk-len", "536870912")
            .range(1048576, 2147483583)
            .shared()
            .doc("Maximum size of one argument.");
    public static final Directive OUTPUT_LIMITS = NETWORK.directive(
                    Kind.OUTPUT_LIMITS,
                    "client-output-buffer-limit",
                    "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60")
            .effect("applies to the classes normal and pubsub; replicas read from the WAL and have no output buffer")
            .shared()
            .doc("Output buffer limits: client class, hard limit, soft limit, and seconds for the soft limit.");

    private static final Section GENERAL = new Section("general");

    public static final Directive ENGINE = GENERAL.directive(Kind.CHOICE, "engine", "rocksdb")
            .choices("rocksdb", "memory")
            .fixed()
            .doc("Where the data is stored: on disk in RocksDB, or in memory.");
    public static final Directive DATABASES = GENERAL.directive(Kind.INTEGER, "databases", "16")
            .range(1, AppliedState.MAX_DATABASES)
            .fixed()
            .doc("Number of databases. The server does not start if a database beyond this number contains keys.");
    public static final Directive DIR = GENERAL.directive(Kind.TEXT, "dir", ".")
            .fixed()
            .doc("The data directory, under which the server writes all its files.");
    public static final Directive LOGLEVEL = GENERAL.directive(Kind.CHOICE, "loglevel", "notice")
            .choices("debug", "verbose", "notice", "warning", "nothing")
            .shared()
            .doc("Verbosity of the server log.");
    public static final Directive LOGFILE = GENERAL.directive(Kind.TEXT, "logfile", "")
            .fixed()
            .doc("File for the server log; empty for standard output. A relative path is relative to dir.");
    public static final Directive PIDFILE = GENERAL.directive(Kind.TEXT, "pidfile", "")
            .fixed()
            .doc("File for the process id, which is removed at exit. A relative path is relative to dir.");
    public static final Directive DAEMONIZE = GENERAL.directive(Kind.YES_NO, "daemonize", "no")
            .fixed()
            .doc("Whether the server runs in the background. Standard output is then discarded, so set a logfile.");
    public static final Directive SUPERVISED = GENERAL.directive(Kind.CHOICE, "supervised", "no")
            .choices("no", "auto", "upstart", "systemd")
            .fixed()
            .doc(
                    "Whether to notify systemd when the server is ready (Type=notify); auto does so if NOTIFY_SOCKET is set. The server then stays in the foreground.");
    public static final Directive ENABLE_DEBUG = GENERAL.directive(Kind.CHOICE, "enable-debug-command", "no")
            .choices("no", "yes", "local")
            .fixed()
            .doc("Which clients may call DEBUG: none, all, or local clients.");
    public static final Directive ENABLE_PROTECTED = GENERAL.directive(Kind.CHOICE, "enable-protected-configs", "no")
            .choices("no", "yes", "local")
            .fixed()
            .doc("Which clients may change dbfilename at run time: none, all, or local clients.");
    public static final Directive HZ = GENERAL.directive(Kind.INTEGER, "hz", "10")
            .range(0, MAX_INT)
            .effect("accepted and ignored: background tasks have their own schedules")
            .shared()
            .doc("Frequency of background tasks in Redis.");

    private static final Section WAL_AND_DURABILITY = new Section("WAL and durability");

    public static final Directive WAL = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "wal", "yes")
            .fixed()
            .doc(
                    "Whether the write-ahead log (WAL) is enabled. Only engine memory can run without it, and then has no durability and no replicas.");
    public static final Directive APPENDFSYNC = WAL_AND_DURABILITY
            .directive(Kind.CHOICE, "appendfsync", "everysec")
            .choices("everysec", "always", "no")
            .shared()
            .doc(
                    "When the WAL is synced to disk: every second, before each reply, or when the operating system decides.");
    public static final Directive WAL_SEGMENT_BYTES = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-segment-bytes", "67108864")
            .range(1024, 1099511627776L)
            .fixed()
            .doc("Size of a WAL segment file.");
    public static final Directive WAL_RETENTION_BYTES = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-retention-bytes", "4294967296")
            .shared()
            .doc("Amount of WAL to retain for the partial resync of disconnected replicas; 0 retains everything.");
    public static final Directive WAL_RETENTION_SECONDS = WAL_AND_DURABILITY
            .directive(Kind.INTEGER, "wal-retention-seconds", "-1")
            .range(-1, Long.MAX_VALUE)
            .shared()
            .doc("Age in seconds after which WAL is deleted even within wal-retention-bytes; 0 for no age limit."
                    + " With -1, it is a week, or unlimited if wal-retention-bytes is 0.");
    public static final Directive WAL_REPLAY_BYTES = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-replay-bytes", "67108864")
            .range(65536, 1125899906842624L)
            .fixed()
            .doc("Maximum amount of WAL to replay after a power failure. Beyond it, the memtable is flushed to disk.");
    public static final Directive WAL_OLD_ROWS_BYTES = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-old-rows-bytes", "1073741824")
            .doc("Maximum disk space for the old values that spare a lagging replica its reads; 0 disables them.");
    public static final Directive MIN_FREE = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "min-free-disk-bytes", "268435456")
            .doc(
                    "Writes other than deletions are refused while the disk of the data directory has less free space than this.");
    public static final Directive REPLACED_RETENTION = WAL_AND_DURABILITY
            .directive(Kind.INTEGER, "replaced-data-retention-seconds", "604800")
            .range(0, Integer.MAX_VALUE)
            .shared()
            .doc(
                    "Age at which the data in replaced/ and cut-off/ is removed, unless it needs a review; 0 for no age limit.");
    public static final Directive SCRUB_PERIOD = WAL_AND_DURABILITY
            .directive(Kind.INTEGER, "scrub-period-seconds", "604800")
            .range(0, Integer.MAX_VALUE)
            .shared()
            .doc("Period within which the checksums of all data files are verified; 0 for only on SCRUB.");
    public static final Directive SCRUB_RATE = WAL_AND_DURABILITY
            .directive(Kind.MEMORY, "scrub-bytes-per-second", "16777216")
            .range(1, 1125899906842624L)
            .shared()
            .doc("Average read rate of a scrub. It is exceeded only if the scrub would otherwise outlast its period.");
    public static final Directive APPENDONLY = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "appendonly", "yes")
            .effect("the WAL is always enabled unless wal is no")
            .doc(
                    "Which files of a Redis server the first start loads if it finds both kinds: the append-only files with yes, the RDB file with no. It must then be set explicitly. With no, INFO reports aof_enabled:0, so that clients wait for replicas with WAIT instead of WAITAOF.");
    public static final Directive SAVE = WAL_AND_DURABILITY
            .directive(Kind.SAVE_POINTS, "save", "3600 1 300 100 60 10000")
            .effect(
                    "applies only if set explicitly: the WAL makes writes durable, so by default no RDB files are saved")
            .doc(
                    "Pairs of seconds and changes after which an RDB file is saved; it is then also saved at shutdown. An empty string disables this.");
    public static final Directive STOP_WRITES = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "stop-writes-on-bgsave-error", "yes")
            .effect("applies only if save is set, and not if the save failed for lack of disk space")
            .shared()
            .doc("Whether writes are refused after a failed RDB save, until a retry succeeds.");
    public static final Directive DBFILENAME = WAL_AND_DURABILITY
            .directive(Kind.FILE_NAME, "dbfilename", "dump.rdb")
            .doc(
                    "Name of the RDB file that SAVE and BGSAVE write in dir. An existing file that the server has neither saved nor loaded is first renamed to NAME.not-loaded-N.");
    public static final Directive DUMP_FORMAT = WAL_AND_DURABILITY
            .directive(Kind.CHOICE, "dump-format", "redis")
            .choices("redis", "redis-8.8", "valkey", "valkey-9.0")
            .shared()
            .doc(
                    "The server for which SAVE, BGSAVE and redis-cli --rdb write RDB files. The formats differ for hash fields with a TTL, and for stream values of three particular lengths. Use valkey for Valkey 9.1 and later, and redis-8.8 for Redis 8.8 and 8.10; the latter also applies to the full resyncs of all Redis 8 replicas.");
    public static final Directive RDB_SEARCH_INDEXES = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "rdb-search-indexes", "no")
            .shared()
            .doc(
                    "Whether RDB files, and snapshots for replicas other than Cairn, define the search indexes in the form of Redis, which Valkey and Redis without its search module refuse. Otherwise RDB files define them in a form that only Cairn reads.");
    public static final Directive LOAD_RDB = WAL_AND_DURABILITY
            .directive(Kind.TEXT, "load-rdb", "")
            .fixed()
            .doc(
                    "Data to load at startup if the data directory is empty: an RDB file, an append-only file, an AOF manifest or its directory.");
    public static final Directive RDBCOMPRESSION = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "rdbcompression", "yes")
            .shared()
            .doc("Whether strings in RDB files are compressed.");
    public static final Directive RDBCHECKSUM = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "rdbchecksum", "yes")
            .fixed()
            .doc("Whether RDB files have a checksum.");
    public static final Directive SKIP_UNSUPPORTED_KEYS = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "skip-unsupported-keys", "no")
            .doc(
                    "Whether arrays and values of unsupported module types in an RDB file or a primary's snapshot are skipped, with a line in the server log for each key. Otherwise the first such key fails the load.");
    public static final Directive AOF_TRUNCATED = WAL_AND_DURABILITY
            .directive(Kind.YES_NO, "aof-load-truncated", "yes")
            .effect("does not apply to the WAL, where a torn tail is always truncated and earlier corruption never is")
            .doc(
                    "Whether an append-only file that ends in the middle of a command is loaded up to that command instead of being rejected.");
    public static final Directive APPENDFILENAME = WAL_AND_DURABILITY
            .directive(Kind.FILE_NAME, "appendfilename", "appendonly.aof")
            .fixed()
            .doc("Name, or name prefix, of the AOF files of another server that are loaded.");
    public static final Directive APPENDDIRNAME = WAL_AND_DURABILITY
            .directive(Kind.FILE_NAME, "appenddirname", "appendonlydir")
            .fixed()
            .doc("Subdirectory of dir that contains the append-only files to load.");

    private static final Section ROCKSDB = new Section("rocksdb");

    public static final Directive ROCKS_BLOCK_CACHE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-block-cache-bytes", "0")
            .fixed()
            .doc(
                    "Size of RocksDB's block cache, which includes indexes and filters; 0 for a part of the memory pool that depends on their size at startup.");
    public static final Directive ROCKS_ROW_CACHE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-row-cache-bytes", "0")
            .fixed()
            .doc(
                    "Size of the off-heap row cache, at most 3/5 of -XX:MaxDirectMemorySize; 0 for whatever is free in the memory pool.");
    public static final Directive ROCKS_MEMTABLE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-write-buffer-bytes", "0")
            .fixed()
            .doc("Size at which the memtable is flushed to SST files, at most 1/16 of -XX:MaxDirectMemorySize;"
                    + " 0 for a share of the memory budget.");
    public static final Directive ROCKS_JOBS = ROCKSDB.directive(Kind.INTEGER, "rocksdb-background-jobs", "0")
            .range(0, 64)
            .fixed()
            .doc("Number of threads for compactions; 0 for one per CPU, but at least 3. A flush is divided among half"
                    + " as many further threads, up to 8.");
    public static final Directive ROCKS_RATE = ROCKSDB.directive(
                    Kind.MEMORY, "rocksdb-background-bytes-per-second", "0")
            .fixed()
            .doc("Write rate limit of flushes and compactions; with 0, compactions yield to clients automatically.");
    public static final Directive ROCKS_BLOCK = ROCKSDB.directive(Kind.MEMORY, "rocksdb-block-bytes", "4096")
            .range(1024, 1 << 20)
            .fixed()
            .doc(
                    "Size of an SST data block before compression. Blocks of long values have a quarter of a larger size, but at least 4096 bytes.");
    public static final Directive ROCKS_COMPRESSION = ROCKSDB.directive(Kind.CHOICE, "rocksdb-compression", "auto")
            .choices("auto", "none", "lz4", "lz4-early", "zstd")
            .fixed()
            .doc(
                    "Compression of SST files, except for new ones in the top two levels. With auto, compactions use LZ4, and"
                            + " files of compressible values are later recompressed with Zstandard. lz4-early is like lz4, but"
                            + " compresses long values in all levels, which writes fewer bytes and takes more CPU time.");
    public static final Directive ROCKS_DIRECT_READS = ROCKSDB.directive(Kind.CHOICE, "rocksdb-direct-reads", "auto")
            .choices("auto", "yes", "no")
            .fixed()
            .doc("Whether reads bypass the page cache. With auto, those of compactions always do, and all others if the"
                    + " data is larger than memory at startup; keys are read directly and in batches as soon as it is."
                    + " While all reads do, compactions also write with direct I/O.");
    public static final Directive ROCKS_FAMILY_OPTIONS = ROCKSDB.directive(Kind.TEXT, "rocksdb-family-options", "")
            .fixed()
            .doc("Additional column family options, as a RocksDB option string: name=value;name=value. The triggers"
                    + " for level 0 count flushes, each of which can write several files.");
    public static final Directive ROCKS_DATABASE_OPTIONS = ROCKSDB.directive(Kind.TEXT, "rocksdb-database-options", "")
            .fixed()
            .doc("Additional database options, as a RocksDB option string: name=value;name=value.");

    private static final Section REPLICATION = new Section("replication");

    public static final Directive REPLICAOF = REPLICATION
            .directive(Kind.PRIMARY, "replicaof", "")
            .aliases("slaveof")
            .fixed()
            .doc("Host and port of the primary to replicate from, or no one.");
    public static final Directive MASTERUSER = REPLICATION
            .directive(Kind.TEXT, "masteruser", "")
            .aliases("primaryuser")
            .secret()
            .doc("User name for authenticating to the primary.");
    public static final Directive MASTERAUTH = REPLICATION
            .directive(Kind.TEXT, "masterauth", "")
            .aliases("primaryauth")
            .secret()
            .doc("Password for authenticating to the primary.");
    public static final Directive PROPAGATION_ERRORS = REPLICATION
            .directive(Kind.CHOICE, "propagation-error-behavior", "ignore")
            .choices("ignore", "panic", "panic-on-replicas")
            .shared()
            .doc(
                    "What a replica does when a replicated command fails: ignore reports the divergence in the server log and INFO and continues, subject to replica-protect-data; the other values stop replication at that command, while reads are still served.");
    public static final Directive SERVE_STALE = REPLICATION
            .directive(Kind.YES_NO, "replica-serve-stale-data", "yes")
            .aliases("slave-serve-stale-data")
            .shared()
            .doc("Whether a replica serves clients while it is disconnected from its primary.");
    public static final Directive PROTECT_DATA = REPLICATION
            .directive(Kind.YES_NO, "replica-protect-data", "yes")
            .doc(
                    "Whether a replica refuses a primary that is empty or has another data set, reports the data that it replaces, and after a failed command refuses reads and requests a full resync. Set no for a cache.");
    public static final Directive REPLICA_PRIORITY = REPLICATION
            .directive(Kind.INTEGER, "replica-priority", "100")
            .aliases("slave-priority")
            .range(0, MAX_INT)
            .doc("Priority for promotion by Sentinel or a standalone group, which prefer lower values; 0 for never.");
    public static final Directive REPLICA_ANNOUNCED = REPLICATION
            .directive(Kind.YES_NO, "replica-announced", "yes")
            .doc("Whether Sentinel reports this replica to clients.");
    public static final Directive AVAILABILITY_ZONE = REPLICATION
            .directive(Kind.TEXT, "availability-zone", "")
            .doc(
                    "The zone of this node, which INFO and HELLO report, so that clients can read from the nearest replica.");
    public static final Directive ANNOUNCE_IP = REPLICATION
            .directive(Kind.TEXT, "replica-announce-ip", "")
            .aliases("slave-announce-ip")
            .doc("Address announced to the primary instead of the connection's address.");
    public static final Directive ANNOUNCE_PORT = REPLICATION
            .directive(Kind.INTEGER, "replica-announce-port", "0")
            .aliases("slave-announce-port")
            .range(0, 65535)
            .doc("Port announced to the primary instead of the listening port.");
    public static final Directive REPL_PING = REPLICATION
            .directive(Kind.INTEGER, "repl-ping-replica-period", "10")
            .aliases("repl-ping-slave-period")
            .range(1, MAX_INT)
            .shared()
            .doc("Seconds between pings to replicas.");
    public static final Directive REPL_TIMEOUT = REPLICATION
            .directive(Kind.INTEGER, "repl-timeout", "60")
            .range(1, MAX_INT)
            .shared()
            .doc("Seconds without traffic after which a replication link is closed.");
    public static final Directive SHUTDOWN_TIMEOUT = REPLICATION
            .directive(Kind.INTEGER, "shutdown-timeout", "10")
            .range(0, MAX_INT)
            .shared()
            .doc(
                    "Maximum number of seconds for which a primary pauses writes at shutdown and waits for its replicas to catch up.");
    public static final Directive SHUTDOWN_ON_SIGTERM = REPLICATION
            .directive(Kind.CHOICES, "shutdown-on-sigterm", "default")
            .choices("default", "save", "nosave", "now", "force", "safe", "failover")
            .effect("now and safe are ignored, and force always applies")
            .doc(
                    "Options of SHUTDOWN that SIGTERM and SIGINT apply: save, nosave, failover. A primary that is elected by the members of its shard always fails over.");
    public static final Directive REPL_DISKLESS = REPLICATION
            .directive(Kind.YES_NO, "repl-diskless-sync", "yes")
            .shared()
            .doc(
                    "Whether snapshots are streamed directly to replicas that support it; with no they go through a file in dir, and cannot be resumed.");
    public static final Directive REPL_LOG_MAX = REPLICATION
            .directive(Kind.MEMORY, "repl-log-bytes-max", "17179869184")
            .shared()
            .doc(
                    "Maximum amount of WAL retained for one replica, also during a full resync. A replica that lags further is disconnected.");
    public static final Directive REPL_FULL_SYNC_FORMAT = REPLICATION
            .directive(Kind.CHOICE, "repl-full-sync-format", "rdb")
            .choices("rdb", "files")
            .doc(
                    "What this node requests from its primary in a full resync. Copying the data files is several times faster, but needs the same release, engine and storage settings on both nodes; otherwise the node logs the reason and receives RDB data.");
    public static final Directive REPL_FULL_SYNC_RATE = REPLICATION
            .directive(Kind.MEMORY, "repl-full-sync-max-bytes-per-second", "0")
            .shared()
            .doc("Limit on the total rate at which this node sends snapshots to replicas; 0 means no limit.");
    public static final Directive REPL_FULL_SYNC_RETENTION = REPLICATION
            .directive(Kind.INTEGER, "repl-full-sync-retention-seconds", "1800")
            .range(0, MAX_INT)
            .shared()
            .doc(
                    "How long the checkpoint and the WAL of an interrupted full resync are retained, so that a Cairn replica can resume it.");
    public static final Directive MIN_REPLICAS = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-to-write", "0")
            .aliases("min-slaves-to-write")
            .range(0, MAX_INT)
            .shared()
            .doc("Minimum number of online replicas for writes to be accepted.");
    public static final Directive MIN_REPLICAS_LAG = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-max-lag", "10")
            .aliases("min-slaves-max-lag")
            .range(0, MAX_INT)
            .shared()
            .doc("Maximum number of seconds since its last acknowledgement for a replica to count as online.");
    public static final Directive MIN_REPLICAS_TO_ACK = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-to-ack", "0")
            .range(0, MAX_INT)
            .doc(
                    "Number of replicas that must have a write in their WAL before any client sees it; 0 replicates asynchronously.");
    public static final Directive MIN_REPLICAS_ACK_TIMEOUT = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-ack-timeout", "10000")
            .range(1, MAX_INT)
            .shared()
            .doc("Milliseconds that a reply waits for min-replicas-to-ack replicas before its connection is closed.");
    public static final Directive LINEARIZABLE_READS = REPLICATION
            .directive(Kind.YES_NO, "linearizable-reads", "no")
            .shared()
            .doc(
                    "With min-replicas-to-ack, a primary answers a read only after replicas have confirmed that it is still the primary, and a replica only after READONLY.");
    public static final Directive REPLICA_CACHE_WARMING = REPLICATION
            .directive(Kind.YES_NO, "replica-cache-warming", "yes")
            .shared()
            .doc(
                    "Whether replicas repeat a sample of the primary's reads, so that their caches are warm after a failover. It must be enabled on both.");
    public static final Directive MIN_REPLICAS_APPLY_LAG = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-max-apply-lag", "5000")
            .range(0, MAX_INT)
            .shared()
            .doc(
                    "With min-replicas-to-ack, writes are throttled so that the best replica can apply its WAL within this many milliseconds; 0 disables the limit.");

    private static final Section SECURITY = new Section("security");

    public static final Directive REQUIREPASS = SECURITY.directive(Kind.TEXT, "requirepass", "")
            .secret()
            .doc("Password of the default user; empty for none.");
    public static final Directive REQUIREPASS_HASHES = SECURITY.directive(Kind.TEXT, "requirepass-hashes", "")
            .fixed()
            .secret()
            .doc(
                    "Takes the place of an empty requirepass: SHA-256 hashes separated by commas, or none to reject every password. CONFIG REWRITE writes it if there is an aclfile and that file or an ACL command has replaced the password of requirepass.");
    public static final Directive ACLFILE = SECURITY.directive(Kind.TEXT, "aclfile", "")
            .fixed()
            .doc(
                    "File of users, which ACL LOAD reads and ACL SAVE writes. A relative path is relative to dir. It cannot be combined with user lines in this file.");
    public static final Directive PUBSUB_DEFAULT = SECURITY.directive(
                    Kind.CHOICE, "acl-pubsub-default", "resetchannels")
            .choices("allchannels", "resetchannels")
            .doc("Whether a new user may use all channels or none.");
    public static final Directive ACLLOG_LEN = SECURITY.directive(Kind.INTEGER, "acllog-max-len", "128")
            .shared()
            .doc("Maximum number of entries in ACL LOG.");

    private static final Section MEMORY_AND_KEYS = new Section("memory and keys");

    public static final Directive MEMORY_BUDGET = MEMORY_AND_KEYS
            .directive(Kind.MEMORY, "memory-budget", "0")
            .fixed()
            .doc(
                    "Memory for the whole process, including heap, caches and buffers; 0 for 3/4 of the memory of the machine, or up to 7/8 of that of a container.");
    public static final Directive MAXMEMORY = MEMORY_AND_KEYS
            .directive(Kind.MEMORY, "maxmemory", "0")
            .doc(
                    "With engine memory, the memory limit of the dataset; with rocksdb, the size of the memory pool for caches and buffers, applied at startup. 0 for no limit.");
    public static final Directive MAXDISK = MEMORY_AND_KEYS
            .directive(Kind.MEMORY, "maxdisk", "0")
            .range(1 << 20, Long.MAX_VALUE)
            .shared()
            .doc(
                    "With engine rocksdb, the limit on the compressed size of the live data, at which maxmemory-policy applies. The files can take twice as much. 0 for no limit.");
    public static final Directive MAXMEMORY_CLIENTS = MEMORY_AND_KEYS
            .directive(Kind.MEMORY_SHARE, "maxmemory-clients", "0")
            .effect("large requests and replies wait for memory, whereas Redis disconnects clients immediately")
            .doc(
                    "Heap that all clients together may use, including the changes that their commands make; 0 for half of the heap minus 8 MB.");
    public static final Directive TRACKED_KEYS = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "tracking-table-max-keys", "1000000")
            .shared()
            .doc(
                    "Maximum number of keys tracked per client for client-side caching (CLIENT TRACKING); 0 for no limit.");
    public static final Directive MAXMEMORY_POLICY = MEMORY_AND_KEYS
            .directive(Kind.CHOICE, "maxmemory-policy", "noeviction")
            .choices(
                    "volatile-lru",
                    "volatile-lfu",
                    "volatile-random",
                    "volatile-ttl",
                    "volatile-lrm",
                    "allkeys-lru",
                    "allkeys-lfu",
                    "allkeys-random",
                    "allkeys-lrm",
                    "noeviction")
            .shared()
            .doc(
                    "Which keys are evicted at maxdisk, or with engine memory at maxmemory: lru is least recently used, lrm least recently modified, lfu least frequently used.");
    public static final Directive MAXMEMORY_SAMPLES = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "maxmemory-samples", "5")
            .range(1, MAX_INT)
            .shared()
            .doc("Number of keys sampled per database to choose one for eviction. Values above 64 count as 64.");
    public static final Directive LFU_LOG_FACTOR = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "lfu-log-factor", "10")
            .range(0, MAX_INT)
            .shared()
            .doc("How fast the LFU counter of a key grows: the higher the factor, the slower.");
    public static final Directive LFU_DECAY_TIME = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "lfu-decay-time", "1")
            .range(0, MAX_INT)
            .shared()
            .doc("Minutes after which the LFU counter of a key is decremented; 0 for never.");
    public static final Directive LAZY_EXPIRE = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "lazyfree-lazy-expire", "no")
            .shared()
            .doc("Whether expirations are replicated as UNLINK instead of DEL.");
    public static final Directive LAZY_EVICTION = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "lazyfree-lazy-eviction", "no")
            .shared()
            .doc("Whether evictions are replicated as UNLINK instead of DEL.");
    public static final Directive IMPORT_MODE = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "import-mode", "no")
            .shared()
            .doc("Suspend active expiry and eviction while a tool imports data; see CLIENT IMPORT-SOURCE.");
    public static final Directive NOTIFY_EVENTS = MEMORY_AND_KEYS
            .directive(Kind.EVENTS, "notify-keyspace-events", "")
            .shared()
            .doc(
                    "Keyspace notifications to publish: letters for the event classes, and K or E for the channels; empty for none.");

    private static final Section SEARCH = new Section("search");
    public static final Directive SEARCH_TIMEOUT = SEARCH.directive(Kind.INTEGER, "search-timeout", "10000")
            .range(0, Integer.MAX_VALUE)
            .shared()
            .doc(
                    "Milliseconds after which a query fails, unless it has its own TIMEOUT; 0 for no limit. Queries also wait for an index during this much of its build.");
    public static final Directive SEARCH_DIALECT = SEARCH.directive(Kind.INTEGER, "search-default-dialect", "1")
            .range(1, 4)
            .shared()
            .doc("The dialect of a query that has no DIALECT option.");

    private static final Section DIAGNOSIS = new Section("diagnosis");

    public static final Directive SLOWLOG_THAN = DIAGNOSIS
            .directive(Kind.INTEGER, "slowlog-log-slower-than", "10000")
            .aliases("commandlog-execution-slower-than")
            .range(-1, Long.MAX_VALUE)
            .shared()
            .doc("Execution time in microseconds from which a command is added to the slow log; -1 disables it.");
    public static final Directive SLOWLOG_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "slowlog-max-len", "128")
            .aliases("commandlog-slow-execution-max-len")
            .shared()
            .doc("Maximum number of entries in the slow log.");
    public static final Directive LARGE_REQUEST = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-request-larger-than", "1048576")
            .range(-1, Long.MAX_VALUE)
            .shared()
            .doc("Request size in bytes from which a command is added to COMMANDLOG; -1 disables it.");
    public static final Directive LARGE_REQUESTS_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-large-request-max-len", "128")
            .range(0, MAX_INT)
            .shared()
            .doc("Maximum number of large requests in COMMANDLOG.");
    public static final Directive LARGE_REPLY = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-reply-larger-than", "1048576")
            .range(-1, Long.MAX_VALUE)
            .shared()
            .doc("Reply size in bytes from which a command is added to COMMANDLOG; -1 disables it.");
    public static final Directive LARGE_REPLIES_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-large-reply-max-len", "128")
            .range(0, MAX_INT)
            .shared()
            .doc("Maximum number of large replies in COMMANDLOG.");
    public static final Directive LATENCY = DIAGNOSIS
            .directive(Kind.INTEGER, "latency-monitor-threshold", "0")
            .shared()
            .doc("Duration in milliseconds from which the latency monitor records an event; 0 disables it.");
    public static final Directive LATENCY_TRACKING = DIAGNOSIS
            .directive(Kind.YES_NO, "latency-tracking", "yes")
            .shared()
            .doc("Whether INFO latencystats shows the latency of each command.");
    public static final Directive LATENCY_PERCENTILES = DIAGNOSIS
            .directive(Kind.PERCENTILES, "latency-tracking-info-percentiles", "50 99 99.9")
            .shared()
            .doc("The percentiles that INFO latencystats shows, separated by spaces.");
    public static final Directive LUA_LIMIT = DIAGNOSIS
            .directive(Kind.INTEGER, "busy-reply-threshold", "5000")
            .aliases("lua-time-limit")
            .shared()
            .doc("Milliseconds after which a running script is considered busy.");
    public static final Directive LUA_DEPRECATED_API = DIAGNOSIS
            .directive(Kind.YES_NO, "lua-enable-deprecated-api", "no")
            .aliases("lua-enable-insecure-api")
            .fixed()
            .doc("Whether scripts may call getfenv, setfenv and newproxy.");

    private static final Section MONITORING = new Section("monitoring");

    public static final Directive METRICS_PORT = MONITORING
            .directive(Kind.INTEGER, "metrics-port", "0")
            .range(0, 65535)
            .doc("HTTP port for the metrics and the status page; 0 disables it.");
    public static final Directive METRICS_BIND = MONITORING
            .directive(Kind.WORDS, "metrics-bind", "127.0.0.1")
            .doc("Addresses on which metrics-port listens; * for all. See also metrics-login and tls-metrics.");
    public static final Directive METRICS_LOGIN = MONITORING
            .directive(Kind.YES_NO, "metrics-login", "no")
            .doc(
                    "Whether metrics-port requires the name and password of an ACL user (HTTP basic authentication), except for /live, /ready and /primary.");

    private static final Section ENCODINGS = new Section("encodings");

    public static final Directive HASH_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "hash-max-listpack-entries", "512")
            .aliases("hash-max-ziplist-entries")
            .shared()
            .doc("Maximum number of fields of a hash in the packed encoding, which stores it as a single value.");
    public static final Directive HASH_VALUE = ENCODINGS
            .directive(Kind.MEMORY, "hash-max-listpack-value", "64")
            .aliases("hash-max-ziplist-value")
            .shared()
            .doc("Maximum size of a field or value of a hash in the listpack encoding.");
    public static final Directive LIST_SIZE = ENCODINGS
            .directive(Kind.INTEGER, "list-max-listpack-size", "-2")
            .aliases("list-max-ziplist-size")
            .range(Integer.MIN_VALUE, MAX_INT)
            .shared()
            .doc(
                    "Maximum number of elements of a list in the packed encoding, or -1 to -5 for a maximum size of 4 kb to 64 kb.");
    public static final Directive SET_INTSET = ENCODINGS
            .directive(Kind.INTEGER, "set-max-intset-entries", "512")
            .shared()
            .doc("Maximum number of members of a set in the intset encoding.");
    public static final Directive ZSET_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "zset-max-listpack-entries", "128")
            .aliases("zset-max-ziplist-entries")
            .shared()
            .doc("Maximum number of members of a sorted set in the packed encoding.");
    public static final Directive ZSET_VALUE = ENCODINGS
            .directive(Kind.MEMORY, "zset-max-listpack-value", "64")
            .aliases("zset-max-ziplist-value")
            .shared()
            .doc("Maximum size of a member of a sorted set in the listpack encoding.");
    public static final Directive PACKED_BYTES = ENCODINGS
            .directive(Kind.MEMORY, "collection-max-packed-bytes", "4096")
            .range(0, 4096)
            .shared()
            .doc(
                    "Maximum size of a hash, set or sorted set that is stored as one value, up to 4096 bytes. Sets of short"
                            + " members are exempt. With a lower limit, updates write fewer bytes and whole reads are slower. OBJECT ENCODING does not change.");
    public static final Directive STREAM_NODE_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "stream-node-max-entries", "100")
            .shared()
            .doc("Number of stream entries that approximate trimming removes together.");
    public static final Directive STREAM_IDMP_DURATION = ENCODINGS
            .directive(Kind.INTEGER, "stream-idmp-duration", "100")
            .range(1, 86_400)
            .shared()
            .doc("Seconds for which a new stream remembers the idempotent ids of producers.");
    public static final Directive STREAM_IDMP_MAXSIZE = ENCODINGS
            .directive(Kind.INTEGER, "stream-idmp-maxsize", "100")
            .range(1, 10_000)
            .shared()
            .doc("Maximum number of idempotent ids per producer that a new stream remembers.");
    public static final Directive HLL_SPARSE = ENCODINGS
            .directive(Kind.MEMORY, "hll-sparse-max-bytes", "3000")
            .shared()
            .doc("Maximum size of a HyperLogLog in the sparse encoding.");
    public static final Directive BLOOM_RATE = ENCODINGS
            .directive(Kind.PROBABILITY, "bf-error-rate", "0.01")
            .shared()
            .doc("False positive rate of a Bloom filter that is created without one. Rates above 0.25 count as 0.25.");
    public static final Directive BLOOM_CAPACITY = ENCODINGS
            .directive(Kind.INTEGER, "bf-initial-size", "100")
            .range(1, BloomDefaults.MAX_CAPACITY)
            .shared()
            .doc("Capacity of a Bloom filter that is created without one.");
    public static final Directive BLOOM_EXPANSION = ENCODINGS
            .directive(Kind.INTEGER, "bf-expansion-factor", "2")
            .range(0, BloomDefaults.MAX_EXPANSION)
            .shared()
            .doc("Growth factor of a Bloom filter that is created without one. With 0, the filter does not grow.");

    /** All directives, in the order of the documentation. */
    public static final List<Directive> ALL = Stream.of(
                    NETWORK,
                    GENERAL,
                    WAL_AND_DURABILITY,
                    ROCKSDB,
                    BackupDirectives.SECTION,
                    REPLICATION,
                    SECURITY,
                    TlsDirectives.SECTION,
                    MEMORY_AND_KEYS,
                    SEARCH,
                    DIAGNOSIS,
                    MONITORING,
                    ENCODINGS,
                    ClusterDirectives.SECTION,
                    GroupDirectives.SECTION)
            .flatMap(section -> section.directives().stream())
            .toList();

    private Directives() {}
}
