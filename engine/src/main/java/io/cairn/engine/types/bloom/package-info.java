/**
 * Scalable Bloom filters with the hash functions, sizes and encodings of Redis, so that a filter can move between the
 * two. Commands use {@link io.cairn.engine.types.bloom.BloomFilter}, and {@link io.cairn.engine.types.bloom.BloomRows}
 * has the row layout.
 */
@NullMarked
package io.cairn.engine.types.bloom;

import org.jspecify.annotations.NullMarked;
