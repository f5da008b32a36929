package io.cairn.engine.rows;

import java.nio.charset.StandardCharsets;

/**
 * The keys of the two rows in {@link Family#SYSTEM} without which no other row can be interpreted.
 *
 * <p><i>Immutable.</i>
 */
public final class StateKeys {
    /** The row with the applied offset. */
    public static final byte[] APPLIED = "applied".getBytes(StandardCharsets.US_ASCII);

    /** The row with the replication IDs and the namespaces. */
    public static final byte[] LAYOUT = "layout".getBytes(StandardCharsets.US_ASCII);

    private StateKeys() {}
}
