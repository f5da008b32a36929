/**
 * Compares Cairn's modes, peers and any running server under the same workloads; see
 * {@link io.cairn.bench.compare.CompareCommand}. All servers keep their data for the whole run, one runs at a time, and
 * their order rotates, so that background noise affects all of them equally.
 */
@NullMarked
package io.cairn.bench.compare;

import org.jspecify.annotations.NullMarked;
