package io.cairn.server.config;

import io.cairn.engine.keyspace.AppliedState;
import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;
import java.util.List;
import java.util.stream.Stream;

/**
 * The directives of Cairn, each declared and described once: {@code conf/cairn.conf} has the same words.
 *
 * <p>Names are Redis's where Redis has one. Those of Redis that Cairn has no use for are in {@link RedisDirectives}.
 *
 * <p><i>Immutable.</i>
 */
public final class Directives {
    private static final long MAX_INT = Integer.MAX_VALUE;

    private static final Section NETWORK = new Section("network");

    public static final Directive BIND = NETWORK.directive(Kind.WORDS, "bind", "* -::*")
            .doc("Addresses to listen on; with a leading - an address that may be missing, * for all.");
    public static final Directive SOURCE_ADDRESS = NETWORK.directive(Kind.TEXT, "bind-source-addr", "")
            .doc("Address that connections to primaries and other nodes leave from; empty to have the system choose.");
    public static final Directive PORT = NETWORK.directive(Kind.INTEGER, "port", "6379")
            .range(0, 65535)
            .doc("TCP port to listen on; 0 listens on none.");
    public static final Directive UNIXSOCKET = NETWORK.directive(Kind.TEXT, "unixsocket", "")
            .fixed()
            .doc("Path of a unix socket to listen on as well, in dir if it names no folder.");
    public static final Directive UNIXSOCKETPERM = NETWORK.directive(Kind.TEXT, "unixsocketperm", "0")
            .fixed()
            .doc("Octal permissions of the unix socket; 0 leaves them to the umask.");
    public static final Directive TCP_BACKLOG = NETWORK.directive(Kind.INTEGER, "tcp-backlog", "511")
            .range(0, MAX_INT)
            .fixed()
            .doc("Connections that the kernel keeps until they are accepted.");
    public static final Directive TCP_KEEPALIVE = NETWORK.directive(Kind.INTEGER, "tcp-keepalive", "300")
            .range(0, MAX_INT)
            .doc(
                    "Idle seconds after which the kernel probes a client connection; 0 for never. Applies to new connections.");
    public static final Directive TIMEOUT = NETWORK.directive(Kind.INTEGER, "timeout", "0")
            .range(0, MAX_INT)
            .doc("Seconds after which an idle client is disconnected; 0 for never.");
    public static final Directive MAXCLIENTS = NETWORK.directive(Kind.INTEGER, "maxclients", "10000")
            .range(1, 4294967295L)
            .doc(
                    "Clients that may be connected at a time; fewer if the system lets the server have too few files open.");
    public static final Directive PROTECTED_MODE = NETWORK.directive(Kind.YES_NO, "protected-mode", "yes")
            .doc("Without a password, turn away clients that are not on this machine.");
    public static final Directive IO_TRANSPORT = NETWORK.directive(Kind.CHOICE, "io-transport", "auto")
            .choices("auto", "epoll", "io_uring", "nio")
            .fixed()
            .doc("How event loops wait for sockets; auto takes epoll where there is one, else nio.");
    public static final Directive IO_THREADS = NETWORK.directive(Kind.INTEGER, "io-threads", "0")
            .range(0, 256)
            .fixed()
            .doc(
                    "Event loops, which read, run and answer commands; 0 for one a core, 4 at most; more than 64 count as 64.");
    public static final Directive DISK_THREADS = NETWORK.directive(Kind.INTEGER, "disk-threads", "16")
            .range(1, 64)
            .fixed()
            .doc("Threads for commands that wait for the disk.");
    public static final Directive QUERY_LIMIT = NETWORK.directive(
                    Kind.MEMORY, "client-query-buffer-limit", "1073741824")
            .range(1048576, Long.MAX_VALUE)
            .doc("Bytes that one request may have, or that may wait of several; more end the connection.");
    public static final Directive MAX_BULK = NETWORK.directive(Kind.MEMORY, "proto-max-bulk-len", "536870912")
            .range(1048576, 2147483583)
            .doc("Bytes that one argument may have.");
    public static final Directive OUTPUT_LIMITS = NETWORK.directive(
                    Kind.OUTPUT_LIMITS,
                    "client-output-buffer-limit",
                    "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60")
            .effect("of the classes normal and pubsub; replicas read the log, not a buffer")
            .doc("Limits of output buffers: class, hard, soft, seconds.");

    private static final Section GENERAL = new Section("general");

    public static final Directive ENGINE = GENERAL.directive(Kind.CHOICE, "engine", "rocksdb")
            .choices("rocksdb", "memory")
            .fixed()
            .doc("Where rows are kept: on disk in RocksDB, or in memory.");
    public static final Directive DATABASES = GENERAL.directive(Kind.INTEGER, "databases", "16")
            .range(1, AppliedState.MAX_DATABASES)
            .fixed()
            .doc("Number of databases; a start with fewer than hold keys is refused.");
    public static final Directive DIR = GENERAL.directive(Kind.TEXT, "dir", ".")
            .fixed()
            .doc("The data directory: everything the server writes is below it.");
    public static final Directive LOGLEVEL = GENERAL.directive(Kind.CHOICE, "loglevel", "notice")
            .choices("debug", "verbose", "notice", "warning", "nothing")
            .doc("How much is logged.");
    public static final Directive LOGFILE = GENERAL.directive(Kind.TEXT, "logfile", "")
            .fixed()
            .doc("File to log to, in dir if it names no folder; empty for standard output.");
    public static final Directive PIDFILE = GENERAL.directive(Kind.TEXT, "pidfile", "")
            .fixed()
            .doc("File for the process id, in dir if it names no folder; removed at exit.");
    public static final Directive DAEMONIZE = GENERAL.directive(Kind.YES_NO, "daemonize", "no")
            .fixed()
            .doc("Go on in the background; what is printed is lost, so set a logfile.");
    public static final Directive SUPERVISED = GENERAL.directive(Kind.CHOICE, "supervised", "no")
            .choices("no", "auto", "upstart", "systemd")
            .fixed()
            .doc(
                    "Tell systemd when the server can be used (Type=notify); auto: if it asks. The server stays in the foreground.");
    public static final Directive ENABLE_DEBUG = GENERAL.directive(Kind.CHOICE, "enable-debug-command", "no")
            .choices("no", "yes", "local")
            .fixed()
            .doc("Who may call DEBUG: nobody, everybody, or clients on this machine.");
    public static final Directive ENABLE_PROTECTED = GENERAL.directive(Kind.CHOICE, "enable-protected-configs", "no")
            .choices("no", "yes", "local")
            .fixed()
            .doc("Who may change dbfilename while the server runs: nobody, everybody, or clients on this machine.");
    public static final Directive HZ = GENERAL.directive(Kind.INTEGER, "hz", "10")
            .range(0, MAX_INT)
            .effect("accepted: background work here has its own rhythm")
            .doc("Frequency of Redis's background work.");

    private static final Section LOG_AND_DURABILITY = new Section("log and durability");

    public static final Directive WAL = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "wal", "yes")
            .fixed()
            .doc("Whether there is a write-ahead log; no only with engine memory, without durability and replicas.");
    public static final Directive APPENDFSYNC = LOG_AND_DURABILITY
            .directive(Kind.CHOICE, "appendfsync", "everysec")
            .choices("everysec", "always", "no")
            .doc("When the log is synced: before each reply, each second, or when the system likes.");
    public static final Directive WAL_SEGMENT_BYTES = LOG_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-segment-bytes", "67108864")
            .range(1024, 1099511627776L)
            .fixed()
            .doc("Size of the log's files.");
    public static final Directive WAL_RETENTION_BYTES = LOG_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-retention-bytes", "4294967296")
            .doc("Bytes of log to keep for replicas that were away; 0 keeps everything.");
    public static final Directive WAL_RETENTION_SECONDS = LOG_AND_DURABILITY
            .directive(Kind.INTEGER, "wal-retention-seconds", "0")
            .doc(
                    "Age from which log beyond wal-retention-bytes may go; 0 keeps it however old it is, within the bytes.");
    public static final Directive WAL_REPLAY_BYTES = LOG_AND_DURABILITY
            .directive(Kind.MEMORY, "wal-replay-bytes", "67108864")
            .range(65536, 1125899906842624L)
            .fixed()
            .doc("Log that a start after a power cut may have to run again: beyond, rows are flushed to disk.");
    public static final Directive MIN_FREE = LOG_AND_DURABILITY
            .directive(Kind.MEMORY, "min-free-disk-bytes", "268435456")
            .doc(
                    "Writes but deletions are refused while the data directory's disk has less left, and accepted again when it has more.");
    public static final Directive APPENDONLY = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "appendonly", "yes")
            .effect("the log is on in any case, but with wal no")
            .doc(
                    "Which files of a Redis server the first start loads: append-only files if there are any; with no the dump file if there is one.");
    public static final Directive SAVE = LOG_AND_DURABILITY
            .directive(Kind.SAVE_POINTS, "save", "3600 1 300 100 60 10000")
            .effect("only where it is set: the log keeps what is written, so by itself the server saves no snapshots")
            .doc(
                    "Seconds and changes after which a snapshot is saved, in pairs, and when the server ends; an empty string for never.");
    public static final Directive STOP_WRITES = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "stop-writes-on-bgsave-error", "yes")
            .effect("only where save is set, and not for want of room on the disk")
            .doc("Whether writes are refused while the last snapshot could not be written; it is tried again.");
    public static final Directive DBFILENAME = LOG_AND_DURABILITY
            .directive(Kind.FILE_NAME, "dbfilename", "dump.rdb")
            .doc("Name of snapshots that SAVE and BGSAVE write, in dir.");
    public static final Directive DUMP_FORMAT = LOG_AND_DURABILITY
            .directive(Kind.CHOICE, "dump-format", "redis")
            .choices("redis", "valkey")
            .doc(
                    "Who loads the snapshots of SAVE, BGSAVE and redis-cli --rdb: Redis, or Valkey 9. It matters where fields of hashes expire, which each of them writes in a form of its own.");
    public static final Directive LOAD_RDB = LOG_AND_DURABILITY
            .directive(Kind.TEXT, "load-rdb", "")
            .fixed()
            .doc(
                    "What to load into an empty data directory at the start: a dump file, an append-only file, a manifest of these or its directory.");
    public static final Directive RDBCOMPRESSION = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "rdbcompression", "yes")
            .doc("Whether strings in snapshots are compressed. Those above 16 MB never are.");
    public static final Directive RDBCHECKSUM = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "rdbchecksum", "yes")
            .fixed()
            .doc("Whether snapshots carry a checksum.");
    public static final Directive AOF_TRUNCATED = LOG_AND_DURABILITY
            .directive(Kind.YES_NO, "aof-load-truncated", "yes")
            .effect("of the node's own log a torn tail is always cut, damage before it never")
            .doc("Whether append-only files that end within a command are loaded up to there, rather than refused.");
    public static final Directive APPENDFILENAME = LOG_AND_DURABILITY
            .directive(Kind.FILE_NAME, "appendfilename", "appendonly.aof")
            .fixed()
            .doc("What the names of append-only files to load begin with.");
    public static final Directive APPENDDIRNAME = LOG_AND_DURABILITY
            .directive(Kind.FILE_NAME, "appenddirname", "appendonlydir")
            .fixed()
            .doc("Directory in dir with append-only files to load.");

    private static final Section ROCKSDB = new Section("rocksdb");

    public static final Directive ROCKS_BLOCK_CACHE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-block-cache-bytes", "0")
            .fixed()
            .doc("Memory for RocksDB's blocks, indexes and filters; 0 for a share of the machine's memory.");
    public static final Directive ROCKS_ROW_CACHE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-row-cache-bytes", "0")
            .fixed()
            .doc(
                    "Cache of hot rows outside the heap, at most three fifths of -XX:MaxDirectMemorySize; 0 for a share of the memory.");
    public static final Directive ROCKS_MEMTABLE = ROCKSDB.directive(Kind.MEMORY, "rocksdb-write-buffer-bytes", "0")
            .fixed()
            .doc(
                    "Size at which rows that wait in memory are flushed to files, at most a sixteenth of -XX:MaxDirectMemorySize;"
                            + " 0 for a share of the machine's memory.");
    public static final Directive ROCKS_JOBS = ROCKSDB.directive(Kind.INTEGER, "rocksdb-background-jobs", "0")
            .range(0, 64)
            .fixed()
            .doc("Threads for flushes and compactions; 0 for one a processor, 2 at least.");
    public static final Directive ROCKS_RATE = ROCKSDB.directive(
                    Kind.MEMORY, "rocksdb-background-bytes-per-second", "0")
            .fixed()
            .doc("Limit of what flushes and compactions write; 0 for none.");
    public static final Directive ROCKS_BLOCK = ROCKSDB.directive(Kind.MEMORY, "rocksdb-block-bytes", "16384")
            .range(1024, 1 << 20)
            .fixed()
            .doc("Size of a block of rows before compression.");
    public static final Directive ROCKS_COMPRESSION = ROCKSDB.directive(Kind.CHOICE, "rocksdb-compression", "lz4")
            .choices("none", "lz4", "zstd")
            .fixed()
            .doc("Compression of rows on disk.");
    public static final Directive ROCKS_DIRECT_READS = ROCKSDB.directive(Kind.CHOICE, "rocksdb-direct-reads", "auto")
            .choices("auto", "yes", "no")
            .fixed()
            .doc("Whether reads bypass the page cache; auto: if the rows take more than all memory at the start.");
    public static final Directive ROCKS_FAMILY_OPTIONS = ROCKSDB.directive(Kind.TEXT, "rocksdb-family-options", "")
            .fixed()
            .doc("Further options of column families in RocksDB's words: name=value;name=value.");
    public static final Directive ROCKS_DATABASE_OPTIONS = ROCKSDB.directive(Kind.TEXT, "rocksdb-database-options", "")
            .fixed()
            .doc("Further options of the database in RocksDB's words: name=value;name=value.");

    private static final Section REPLICATION = new Section("replication");

    public static final Directive REPLICAOF = REPLICATION
            .directive(Kind.PRIMARY, "replicaof", "")
            .aliases("slaveof")
            .fixed()
            .doc("Host and port of the primary to follow; no one for none.");
    public static final Directive MASTERUSER = REPLICATION
            .directive(Kind.TEXT, "masteruser", "")
            .aliases("primaryuser")
            .secret()
            .doc("User to log in to the primary as.");
    public static final Directive MASTERAUTH = REPLICATION
            .directive(Kind.TEXT, "masterauth", "")
            .aliases("primaryauth")
            .secret()
            .doc("Password to log in to the primary with.");
    public static final Directive PROPAGATION_ERRORS = REPLICATION
            .directive(Kind.CHOICE, "propagation-error-behavior", "ignore")
            .choices("ignore", "panic", "panic-on-replicas")
            .doc(
                    "What a replica does at a command that fails here and did not on its primary: ignore notes in log and INFO that it differs from then on; the others stop replication there, and reads go on.");
    public static final Directive SERVE_STALE = REPLICATION
            .directive(Kind.YES_NO, "replica-serve-stale-data", "yes")
            .aliases("slave-serve-stale-data")
            .doc("Whether a replica answers while it has no link to its primary.");
    public static final Directive REPLICA_PRIORITY = REPLICATION
            .directive(Kind.INTEGER, "replica-priority", "100")
            .aliases("slave-priority")
            .range(0, MAX_INT)
            .doc("Rank for Sentinel's choice of a new primary, lowest first; 0 for never.");
    public static final Directive REPLICA_ANNOUNCED = REPLICATION
            .directive(Kind.YES_NO, "replica-announced", "yes")
            .doc("Whether Sentinel tells clients of this replica.");
    public static final Directive ANNOUNCE_IP = REPLICATION
            .directive(Kind.TEXT, "replica-announce-ip", "")
            .aliases("slave-announce-ip")
            .doc("Address to tell the primary instead of the connection's.");
    public static final Directive ANNOUNCE_PORT = REPLICATION
            .directive(Kind.INTEGER, "replica-announce-port", "0")
            .aliases("slave-announce-port")
            .range(0, 65535)
            .doc("Port to tell the primary instead of the real one.");
    public static final Directive REPL_PING = REPLICATION
            .directive(Kind.INTEGER, "repl-ping-replica-period", "10")
            .aliases("repl-ping-slave-period")
            .range(1, MAX_INT)
            .doc("Seconds between pings to replicas.");
    public static final Directive REPL_TIMEOUT = REPLICATION
            .directive(Kind.INTEGER, "repl-timeout", "60")
            .range(1, MAX_INT)
            .doc("Seconds of silence after which a replication link is given up.");
    public static final Directive SHUTDOWN_TIMEOUT = REPLICATION
            .directive(Kind.INTEGER, "shutdown-timeout", "10")
            .range(0, MAX_INT)
            .doc(
                    "Seconds for which a primary that is told to end lets nobody write, until its replicas have everything.");
    public static final Directive SHUTDOWN_ON_SIGTERM = REPLICATION
            .directive(Kind.CHOICES, "shutdown-on-sigterm", "default")
            .choices("default", "save", "nosave", "now", "force", "safe", "failover")
            .effect("now and safe are ignored, and force always applies")
            .doc("Options of SHUTDOWN that SIGTERM and SIGINT apply: save, nosave, failover.");
    public static final Directive REPL_DISKLESS = REPLICATION
            .directive(Kind.YES_NO, "repl-diskless-sync", "yes")
            .doc(
                    "Whether snapshots go straight to replicas, where they can take them so; no: by way of a file in dir.");
    public static final Directive REPL_LOG_MAX = REPLICATION
            .directive(Kind.MEMORY, "repl-log-bytes-max", "17179869184")
            .doc(
                    "Log kept for one replica at most, during a full synchronization too; one that is further behind is dropped.");
    public static final Directive MIN_REPLICAS = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-to-write", "0")
            .aliases("min-slaves-to-write")
            .range(0, MAX_INT)
            .doc("Replicas that must be online for writes to be accepted.");
    public static final Directive MIN_REPLICAS_LAG = REPLICATION
            .directive(Kind.INTEGER, "min-replicas-max-lag", "10")
            .aliases("min-slaves-max-lag")
            .range(0, MAX_INT)
            .doc("Seconds since its last acknowledgement within which a replica counts as online.");

    private static final Section SECURITY = new Section("security");

    public static final Directive REQUIREPASS = SECURITY.directive(Kind.TEXT, "requirepass", "")
            .secret()
            .doc("Password that clients must log in with; empty for none.");
    public static final Directive ACLFILE = SECURITY.directive(Kind.TEXT, "aclfile", "")
            .fixed()
            .doc(
                    "File of users, in dir if it names no folder, which ACL LOAD reads and ACL SAVE writes; then no line here begins with user.");
    public static final Directive PUBSUB_DEFAULT = SECURITY.directive(
                    Kind.CHOICE, "acl-pubsub-default", "resetchannels")
            .choices("allchannels", "resetchannels")
            .doc("Whether a new user may use all channels or none.");
    public static final Directive ACLLOG_LEN =
            SECURITY.directive(Kind.INTEGER, "acllog-max-len", "128").doc("Refusals that ACL LOG keeps.");

    private static final Section MEMORY_AND_KEYS = new Section("memory and keys");

    public static final Directive MEMORY_BUDGET = MEMORY_AND_KEYS
            .directive(Kind.MEMORY, "memory-budget", "0")
            .fixed()
            .doc(
                    "Memory of the whole process: heap, caches, buffers; 0 for three quarters of what the machine or its container has.");
    public static final Directive MAXMEMORY = MEMORY_AND_KEYS
            .directive(Kind.MEMORY, "maxmemory", "0")
            .doc(
                    "Bytes that keys may take with engine memory; with rocksdb the size of its caches, at the start. 0 for no limit.");
    public static final Directive MAXMEMORY_CLIENTS = MEMORY_AND_KEYS
            .directive(Kind.MEMORY_SHARE, "maxmemory-clients", "0")
            .effect("large requests and replies wait for it; Redis disconnects clients at once")
            .doc("Heap that clients may take together, with what their commands change; 0 for half of it less 8 MB.");
    public static final Directive TRACKED_KEYS = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "tracking-table-max-keys", "1000000")
            .doc("Keys in its own cache that a client is told of at most (CLIENT TRACKING); 0 for no limit.");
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
            .doc(
                    "Which keys go, with engine memory, when there are too many: lru least recently used, lrm least recently changed, lfu least often used.");
    public static final Directive MAXMEMORY_SAMPLES = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "maxmemory-samples", "5")
            .range(1, MAX_INT)
            .doc("Keys of a database among which the one to go is chosen; more than 64 count as 64.");
    public static final Directive LFU_LOG_FACTOR = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "lfu-log-factor", "10")
            .range(0, MAX_INT)
            .doc("How fast the counter of uses of a key grows: the higher, the slower.");
    public static final Directive LFU_DECAY_TIME = MEMORY_AND_KEYS
            .directive(Kind.INTEGER, "lfu-decay-time", "1")
            .range(0, MAX_INT)
            .doc("Minutes after which the counter of uses of a key is one less; 0 for never.");
    public static final Directive LAZY_EXPIRE = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "lazyfree-lazy-expire", "no")
            .doc("Whether expired keys go to replicas as UNLINK rather than DEL.");
    public static final Directive LAZY_EVICTION = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "lazyfree-lazy-eviction", "no")
            .doc("Whether evicted keys go to replicas as UNLINK rather than DEL.");
    public static final Directive IMPORT_MODE = MEMORY_AND_KEYS
            .directive(Kind.YES_NO, "import-mode", "no")
            .doc("Suspend active expiry and eviction while a tool imports data; see CLIENT IMPORT-SOURCE.");
    public static final Directive NOTIFY_EVENTS = MEMORY_AND_KEYS
            .directive(Kind.EVENTS, "notify-keyspace-events", "")
            .doc("Key events to publish: letters for their classes, and K or E for the channels; empty for none.");

    private static final Section DIAGNOSIS = new Section("diagnosis");

    public static final Directive SLOWLOG_THAN = DIAGNOSIS
            .directive(Kind.INTEGER, "slowlog-log-slower-than", "10000")
            .aliases("commandlog-execution-slower-than")
            .range(-1, Long.MAX_VALUE)
            .doc("Microseconds from which a command goes to the slow log; negative for never.");
    public static final Directive SLOWLOG_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "slowlog-max-len", "128")
            .aliases("commandlog-slow-execution-max-len")
            .doc("Commands that the slow log keeps.");
    public static final Directive LARGE_REQUEST = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-request-larger-than", "1048576")
            .range(-1, Long.MAX_VALUE)
            .doc("Bytes of a request from which COMMANDLOG keeps the command; negative for never.");
    public static final Directive LARGE_REQUESTS_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-large-request-max-len", "128")
            .range(0, MAX_INT)
            .doc("Commands with large requests that COMMANDLOG keeps.");
    public static final Directive LARGE_REPLY = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-reply-larger-than", "1048576")
            .range(-1, Long.MAX_VALUE)
            .doc("Bytes of a reply from which COMMANDLOG keeps the command; negative for never.");
    public static final Directive LARGE_REPLIES_LEN = DIAGNOSIS
            .directive(Kind.INTEGER, "commandlog-large-reply-max-len", "128")
            .range(0, MAX_INT)
            .doc("Commands with large replies that COMMANDLOG keeps.");
    public static final Directive LATENCY = DIAGNOSIS
            .directive(Kind.INTEGER, "latency-monitor-threshold", "0")
            .doc("Milliseconds from which LATENCY keeps what took so long; 0 for never.");
    public static final Directive LATENCY_TRACKING = DIAGNOSIS
            .directive(Kind.YES_NO, "latency-tracking", "yes")
            .doc("Whether INFO latencystats shows how long commands take.");
    public static final Directive LATENCY_PERCENTILES = DIAGNOSIS
            .directive(Kind.PERCENTILES, "latency-tracking-info-percentiles", "50 99 99.9")
            .doc("The percentiles that INFO latencystats shows, separated by blanks.");
    public static final Directive LUA_LIMIT = DIAGNOSIS
            .directive(Kind.INTEGER, "busy-reply-threshold", "5000")
            .aliases("lua-time-limit")
            .doc("Milliseconds after which a script counts as busy.");
    public static final Directive LUA_DEPRECATED_API = DIAGNOSIS
            .directive(Kind.YES_NO, "lua-enable-deprecated-api", "no")
            .aliases("lua-enable-insecure-api")
            .fixed()
            .doc("Whether scripts may call getfenv, setfenv and newproxy.");

    private static final Section MONITORING = new Section("monitoring");

    public static final Directive METRICS_PORT = MONITORING
            .directive(Kind.INTEGER, "metrics-port", "0")
            .range(0, 65535)
            .doc("TCP port for figures and the status page, by HTTP; 0 for none.");
    public static final Directive METRICS_BIND = MONITORING
            .directive(Kind.WORDS, "metrics-bind", "127.0.0.1")
            .doc("Addresses where these can be read, without a password; * for all.");

    private static final Section ENCODINGS = new Section("encodings");

    public static final Directive HASH_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "hash-max-listpack-entries", "512")
            .aliases("hash-max-ziplist-entries")
            .doc("Fields up to which a hash is packed into one row.");
    public static final Directive HASH_VALUE = ENCODINGS
            .directive(Kind.MEMORY, "hash-max-listpack-value", "64")
            .aliases("hash-max-ziplist-value")
            .doc("Bytes of a field or value up to which a hash is packed.");
    public static final Directive LIST_SIZE = ENCODINGS
            .directive(Kind.INTEGER, "list-max-listpack-size", "-2")
            .aliases("list-max-ziplist-size")
            .range(Integer.MIN_VALUE, MAX_INT)
            .doc("Items, or with -1 to -5 bytes of 4 kb to 64 kb, up to which a list is packed.");
    public static final Directive SET_INTSET = ENCODINGS
            .directive(Kind.INTEGER, "set-max-intset-entries", "512")
            .doc("Members up to which a set of integers is an intset.");
    public static final Directive ZSET_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "zset-max-listpack-entries", "128")
            .aliases("zset-max-ziplist-entries")
            .doc("Members up to which a sorted set is packed.");
    public static final Directive ZSET_VALUE = ENCODINGS
            .directive(Kind.MEMORY, "zset-max-listpack-value", "64")
            .aliases("zset-max-ziplist-value")
            .doc("Bytes of a member up to which a sorted set is packed.");
    public static final Directive STREAM_NODE_ENTRIES = ENCODINGS
            .directive(Kind.INTEGER, "stream-node-max-entries", "100")
            .doc("Entries of a stream that are trimmed together when that is left to the server.");
    public static final Directive STREAM_IDMP_DURATION = ENCODINGS
            .directive(Kind.INTEGER, "stream-idmp-duration", "100")
            .range(1, 86_400)
            .doc("Seconds for which new streams remember messages that producers name.");
    public static final Directive STREAM_IDMP_MAXSIZE = ENCODINGS
            .directive(Kind.INTEGER, "stream-idmp-maxsize", "100")
            .range(1, 10_000)
            .doc("Messages of each producer that new streams remember at most.");
    public static final Directive HLL_SPARSE = ENCODINGS
            .directive(Kind.MEMORY, "hll-sparse-max-bytes", "3000")
            .doc("Bytes up to which a HyperLogLog is sparse.");

    /** All of them, in the order of the documentation. */
    public static final List<Directive> ALL = Stream.of(
                    NETWORK,
                    GENERAL,
                    LOG_AND_DURABILITY,
                    ROCKSDB,
                    BackupDirectives.SECTION,
                    REPLICATION,
                    SECURITY,
                    TlsDirectives.SECTION,
                    MEMORY_AND_KEYS,
                    DIAGNOSIS,
                    MONITORING,
                    ENCODINGS,
                    ClusterDirectives.SECTION)
            .flatMap(section -> section.directives().stream())
            .toList();

    private Directives() {}
}
