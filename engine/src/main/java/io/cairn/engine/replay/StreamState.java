package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;

/**
 * What the commands of a replication stream have established so far: the selected database, and whether a transaction
 * is open. An <em>atomic unit</em>, which is a single command or a MULTI ... EXEC block, ends with each command after
 * which no transaction is open.
 *
 * <p><i>Confined to the thread that reads the stream.</i>
 */
public final class StreamState {
    private int db;
    private boolean isWithinUnit;

    /** Starts at the boundary of a unit, with {@code db} selected. */
    public StreamState(int db) {
        this.db = db;
    }

    /**
     * Advances past a command, and returns its kind.
     *
     * @throws ProtocolException if it is a malformed SELECT
     */
    public ControlCommand advance(byte[][] args) {
        ControlCommand kind = ControlCommand.of(args);
        if (kind == ControlCommand.SELECT) {
            db = ControlCommand.database(args);
        } else if (kind == ControlCommand.MULTI || kind == ControlCommand.EXEC) {
            isWithinUnit = kind == ControlCommand.MULTI;
        }
        return kind;
    }

    /** Returns the selected database. */
    public int db() {
        return db;
    }

    /** Returns whether a transaction has started and not yet ended. */
    public boolean isWithinUnit() {
        return isWithinUnit;
    }
}
