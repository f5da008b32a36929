/**
 * Nodes with real engines and real replication over a simulated network. One scheduler runs every connection, every link,
 * the syncs of the WAL and the clock, and connections are cut, delayed and split at seeded points. Tasks that may block
 * have threads, but run only while the scheduler waits for them, so a seed determines the whole run.
 */
@NullMarked
package io.cairn.replication.simulation;

import org.jspecify.annotations.NullMarked;
