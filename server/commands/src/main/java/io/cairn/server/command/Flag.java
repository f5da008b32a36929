package io.cairn.server.command;

import java.util.Locale;

/**
 * Command flags, named as in COMMAND INFO.
 *
 * <p><i>Immutable.</i>
 */
public enum Flag {
    WRITE,
    READONLY,
    DENYOOM,
    ADMIN,
    PUBSUB,
    NOSCRIPT,
    BLOCKING,
    LOADING,
    STALE,
    SKIP_MONITOR,
    SKIP_SLOWLOG,
    ASKING,
    FAST,
    NO_AUTH,
    /** Changes no visible data but may be written to the WAL (PUBLISH, PFCOUNT). Not shown, as in Redis 7.0. */
    MAY_REPLICATE,
    NO_ASYNC_LOADING,
    NO_MULTI,
    NO_MANDATORY_KEYS,
    MOVABLEKEYS,
    ALLOW_BUSY,
    /** Cannot declare its keys or affects entire databases, so no other batch may be in progress. Not shown. */
    EXCLUSIVE,
    /** Like {@link #EXCLUSIVE}, and also aborts long-running scripts. Used for role changes. Not shown. */
    PREEMPTS,
    /** Reads keys that it does not declare (SCAN, KEYS, DBSIZE), so the batch is committed first. Not shown. */
    WHOLE_KEYSPACE,
    /** Can reveal any key without naming it, so its user needs read access to all keys. Not shown. */
    READS_ALL_KEYS,
    /** Can change any key without naming it, so its user needs write access to all keys. Not shown. */
    WRITES_ALL_KEYS,
    /** Runs a script, which may write regardless of the command's other flags. Not shown. */
    RUNS_SCRIPT,
    /** Waits for another node, so it runs on dedicated threads, except in a transaction. Not shown. */
    REMOTE,

    /** May take long or needs the disk: never runs on an event loop (SAVE, DEBUG SLEEP, KEYS). Not shown. */
    OFF_LOOP;

    /** The name in replies of COMMAND. */
    public String wireName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether COMMAND shows it. */
    public boolean shown() {
        return compareTo(EXCLUSIVE) < 0 && this != MAY_REPLICATE;
    }
}
