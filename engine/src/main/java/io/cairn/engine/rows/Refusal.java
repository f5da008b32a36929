package io.cairn.engine.rows;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The reasons for which the server rejects valid requests, either temporarily or until an operator intervenes.
 *
 * <p>Logs, INFO and metrics identify a reason by its {@link #code}. Clients receive the Redis error text, from which
 * {@link #of} recognizes the reason.
 *
 * <p><i>Immutable.</i>
 */
public enum Refusal {
    DISK_NEARLY_FULL("MISCONF Cairn has stopped accepting writes because the disk is nearly full"),
    DISK_FULL("MISCONF Cairn has stopped accepting writes because the disk is full"),
    LOG_NOT_WRITTEN("MISCONF Errors writing to the write-ahead log"),
    STORAGE_FAILURE("MISCONF Cairn has stopped accepting writes after a storage failure"),
    REPAIRING("MISCONF Cairn has stopped accepting writes until the repair of its data has finished"),
    SAVE_FAILED("MISCONF Redis is configured to save RDB snapshots"),
    MAXMEMORY("OOM command not allowed when used memory > 'maxmemory'"),
    HEAP("OOM heap budget exceeded"),
    TOO_FEW_REPLICAS("NOREPLICAS "),
    READ_ONLY_REPLICA("READONLY "),
    STALE_REPLICA("MASTERDOWN "),
    LOADING("LOADING "),
    SCRIPT_RUNS("BUSY "),
    CLUSTER_DOWN("CLUSTERDOWN "),
    MAXCLIENTS("ERR max number of clients reached"),
    PROTECTED_MODE("DENIED ");

    private final String text;

    Refusal(String text) {
        this.text = text;
    }

    /** The prefix of the error that clients receive. */
    public String text() {
        return text;
    }

    /** The name used in logs, INFO and metrics. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The reason for an error reply, or null if the request itself was at fault. */
    public static @Nullable Refusal of(String error) {
        for (Refusal refusal : values()) {
            if (error.startsWith(refusal.text)) {
                return refusal;
            }
        }
        return null;
    }
}
