/**
 * The benchmark of the change feed: the rate at which a consumer reads a backlog, the delay of a blocked consumer, and what
 * idle consumers cost writers. {@code ChangesCommand} runs it.
 */
@NullMarked
package io.cairn.bench.changes;

import org.jspecify.annotations.NullMarked;
