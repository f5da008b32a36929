package io.cairn.bench.load;

import java.util.Locale;

/**
 * The request mix: a single command, or a YCSB workload adapted to plain keys and values.
 *
 * <p><i>Immutable.</i>
 */
public enum Mix {
    /** GET. */
    READ(100, 0, 0, 0),
    /** SET of existing keys. */
    WRITE(0, 100, 0, 0),
    /** EXISTS. */
    EXISTS(0, 0, 0, 0),
    /** EXPIRE with a time that is not reached during the run. */
    EXPIRE(0, 0, 0, 0),
    /** Half GET, half SET. */
    A(50, 50, 0, 0),
    /** 95 % GET, 5 % SET. */
    B(95, 5, 0, 0),
    /** GET, as {@link #READ}. */
    C(100, 0, 0, 0),
    /** 95 % GET, 5 % SET of new keys; meant for the distribution "latest". */
    D(95, 0, 5, 0),
    /** 95 % MGET of 1 to 100 consecutive keys, 5 % SET of new keys. */
    E(0, 0, 5, 95),
    /** Half GET, half GET and then SET of the same key. */
    F(50, 0, 0, 0);

    private final int reads;
    private final int updates;
    private final int inserts;
    private final int scans;

    Mix(int reads, int updates, int inserts, int scans) {
        this.reads = reads;
        this.updates = updates;
        this.inserts = inserts;
        this.scans = scans;
    }

    /** The kinds of request. */
    enum Kind {
        READ,
        UPDATE,
        INSERT,
        SCAN,
        READ_THEN_UPDATE,
        EXISTS,
        EXPIRE
    }

    /** Maps a number from 0 to 99 to a kind of request. */
    Kind kind(int percentile) {
        int left = percentile - reads;
        if (left < 0) {
            return Kind.READ;
        }
        left -= updates;
        if (left < 0) {
            return Kind.UPDATE;
        }
        left -= inserts;
        if (left < 0) {
            return Kind.INSERT;
        }
        left -= scans;
        if (left < 0) {
            return Kind.SCAN;
        }
        return switch (this) {
            case EXISTS -> Kind.EXISTS;
            case EXPIRE -> Kind.EXPIRE;
            default -> Kind.READ_THEN_UPDATE;
        };
    }

    @Override
    public String toString() {
        return name().length() == 1 ? name() : name().toLowerCase(Locale.ROOT);
    }
}
