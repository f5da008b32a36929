/**
 * Compares the throughput of Cairn's modes, Redis and any running server under the same load; see
 * {@link io.cairn.bench.compare.CompareCommand}. All servers stay up for the whole run, one is under load at a time,
 * and their order rotates, so that background noise affects all of them equally.
 */
@NullMarked
package io.cairn.bench.compare;

import org.jspecify.annotations.NullMarked;
