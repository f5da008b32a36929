/**
 * Tests of failover with real processes in network namespaces, under partitions, {@code kill -9} and SIGSTOP.
 *
 * <p>A {@code Shard} runs on the hosts of a {@code Network}, and {@code Faults} makes it fail over. Meanwhile each
 * {@code ListClient} appends to lists and reads them, and {@code History} checks what the clients were told.
 *
 * <p>{@code LinearizabilityIT} needs no namespaces: a {@code RelayedShard} is partitioned by its {@code Relay}s.
 */
@NullMarked
package io.cairn.server.partition;

import org.jspecify.annotations.NullMarked;
