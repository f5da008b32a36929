/**
 * Direct reads with Linux AIO, and the memory for them. {@link io.cairn.engine.rows.aio.ReadQueue} is the central type.
 *
 * <p>Using any class of this package loads JNA, so only a running point reader does.
 */
@NullMarked
package io.cairn.engine.rows.aio;

import org.jspecify.annotations.NullMarked;
