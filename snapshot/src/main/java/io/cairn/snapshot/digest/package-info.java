/**
 * Compares entire keyspaces by the digests of their keys ({@link io.cairn.snapshot.digest.KeyDigests}).
 * {@link io.cairn.snapshot.digest.DumpDigest} scales to millions of keys, and
 * {@link io.cairn.snapshot.digest.DumpDiff} lists the keys that differ.
 *
 * <p>Digests do not depend on key order, so a checkpoint, an RDB stream and a live keyspace can be compared.
 */
@NullMarked
package io.cairn.snapshot.digest;

import org.jspecify.annotations.NullMarked;
