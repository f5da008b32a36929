/**
 * The caches in front of the on-disk row store: single rows by key ({@link io.cairn.engine.rows.cache.RowCache}),
 * medium collections ({@link io.cairn.engine.rows.cache.CollectionCache}),
 * ranges of collections ({@link io.cairn.engine.rows.cache.RangeCache}), and structures that prove rows to be absent.
 *
 * <p>Used only by {@code disk}, which notifies them of every commit.
 */
@NullMarked
package io.cairn.engine.rows.cache;

import org.jspecify.annotations.NullMarked;
