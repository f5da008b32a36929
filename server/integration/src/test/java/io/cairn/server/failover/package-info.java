/**
 * Tests of failover with real processes under disk faults, partitions, {@code kill -9} and SIGSTOP.
 *
 * <p>In {@code PartitionIT} a shard runs on the hosts of a {@code Network}, and {@code Faults} makes it fail over.
 * Meanwhile clients append to lists and read them, and {@code History} checks what they were told.
 *
 * <p>{@code LinearizabilityIT} needs no namespaces: its nodes are partitioned by {@code Links}.
 */
@NullMarked
package io.cairn.server.failover;

import org.jspecify.annotations.NullMarked;
