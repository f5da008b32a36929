/**
 * Reads commands from logs ({@link io.cairn.engine.replay.LogCommands}) and applies them to the keyspace in atomic
 * units ({@link io.cairn.engine.replay.StreamApplier}). Recovery and replicas use the same code.
 */
@NullMarked
package io.cairn.engine.replay;

import org.jspecify.annotations.NullMarked;
