/**
 * Reads commands from logs ({@link io.cairn.engine.replay.WalCommands}) and applies them to the keyspace in atomic
 * units ({@link io.cairn.engine.replay.CommandApplier}). Recovery, replicas, promotions and restores all
 * enter through {@link io.cairn.engine.replay.Replay}.
 */
@NullMarked
package io.cairn.engine.replay;

import org.jspecify.annotations.NullMarked;
