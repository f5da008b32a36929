/**
 * The sorted set type. {@link io.cairn.engine.types.zset.SortedSets} reads sorted sets, and
 * {@link io.cairn.engine.types.zset.SortedSetEdit} modifies them. A large sorted set also has rows in score order, and
 * {@link io.cairn.engine.types.zset.ScoreIndex} finds ranks in them.
 */
@NullMarked
package io.cairn.engine.types.zset;

import org.jspecify.annotations.NullMarked;
