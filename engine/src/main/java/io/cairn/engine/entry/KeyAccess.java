package io.cairn.engine.entry;

/**
 * The LRU or LFU state of a key, as an RDB stream carries it.
 *
 * <p><i>Immutable.</i>
 *
 * @param value the LFU counter from 0 to 255 if {@code isFrequency}, and otherwise the idle time in seconds
 */
public record KeyAccess(boolean isFrequency, long value) {}
