/**
 * JMH micro-benchmarks for the stages of a request: decoding, row reads and writes, the WAL, batch commit, and the
 * snapshot codec. Run them with {@code cairn-bench jmh}.
 */
@NullMarked
package io.cairn.bench.micro;

import org.jspecify.annotations.NullMarked;
