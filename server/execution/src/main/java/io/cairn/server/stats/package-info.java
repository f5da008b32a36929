/**
 * Server statistics. {@link io.cairn.server.stats.Counters} holds the server-wide counters, and
 * {@link io.cairn.server.stats.CommandCounters} those of one thread that runs commands. INFO shows the sums.
 */
@NullMarked
package io.cairn.server.stats;

import org.jspecify.annotations.NullMarked;
