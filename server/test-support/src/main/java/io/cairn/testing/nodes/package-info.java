/**
 * The harness for tests with several nodes.
 *
 * <p>A {@code Testbed} owns the {@code Node}s of one test, and keeps their logs if it fails. A {@code Cluster}, a
 * {@code StandaloneGroup} or {@code Sentinels} join the nodes. Faults come from the nodes themselves, from a {@code
 * CrashingServer}, from a {@code Relay} or {@code Links}, and from a {@code FaultyDisk}. Meanwhile a {@code
 * TrackingWriter} writes, and afterwards checks that no acknowledged write is lost.
 */
@NullMarked
package io.cairn.testing.nodes;

import org.jspecify.annotations.NullMarked;
