package io.cairn.platform;

/**
 * The thresholds and optimizations that no directive controls, and that tests vary with a system property. No value may
 * change a result. They are not part of the released interface.
 *
 * <p>The swarm test draws every switch at each start of a node, so a new optimization needs a constant here.
 *
 * <p><i>Immutable.</i>
 */
public enum Switch {
    /** Every batch with more bytes of changes spills, at the latest in its commit. */
    SPILL_BYTES("cairn.spill.bytes", Long.MAX_VALUE),
    /** The most units that a replay commits together. */
    REPLAY_COMMIT_UNITS("cairn.replay.commit.units", 8192),
    /** The same for keys. The commit visits the cached row of each key again, and this many are still in the CPU caches. */
    REPLAY_COMMIT_KEYS("cairn.replay.commit.keys", 256),
    /** Whether a replay uses the hints for SETs. */
    REPLAY_HINTS("cairn.replay.hints", 1),
    /** Whether a replay prefetches the rows of the next commands. */
    REPLAY_PREFETCH("cairn.replay.prefetch", 1),
    /** Whether a replay loads the keys of a long backlog in key order. */
    REPLAY_KEY_WINDOW("cairn.replay.window", 1);

    private final String property;
    private final long value;

    Switch(String property, long defaultValue) {
        this.property = property;
        this.value = Long.getLong(property, defaultValue);
    }

    /** Returns the name of the system property. */
    public String property() {
        return property;
    }

    /** Returns the value in this process. */
    public long value() {
        return value;
    }

    /** Returns whether the value is not 0. */
    public boolean isOn() {
        return value != 0;
    }
}
