/**
 * A demo on real data: the Debian package index is replicated from a primary to Cairn and Redis replicas, which must
 * all resume after crashes and a failover. {@link io.cairn.bench.tour.Tour} runs it and fails on any mismatch.
 */
@NullMarked
package io.cairn.bench.tour;

import org.jspecify.annotations.NullMarked;
