/**
 * The path of a cold key: from a miss of the row cache to its rows in META and VALUES.
 *
 * <pre>
 *   ColdKeys ---- KeyLookup: head first, or value first (ValueFirstReads) ------------------&gt; row cache
 *      |             |                        |
 *      |             | while it runs          | otherwise, and for declined keys
 *      |             v                        v
 *      |         PointReader              MultiGets ---&gt; RocksDB
 *      |             |                                      ^
 *      |         PointThread: PointLookup                   |
 *      |             |       |        |                     |
 *      |      LiveTables  BlockCache  ReadQueue (AIO)       |
 *      |                                                    |
 *      +-- a command whose key is still not cached ---&gt; KeyReader
 * </pre>
 *
 * <p>{@link io.cairn.engine.rows.cold.ColdKeys} is the entry point. Everything but {@code KeyReader} only fills the
 * row cache, and may give up at any point. {@code KeyReader} always answers, and reports corruption and I/O errors.
 *
 * <p>An overwrite can skip this path ({@code UnreadOverwrites}). Its {@code HeadTable}, the {@code MatchingHeaders} and the
 * store's key filter share the life cycle of a {@link io.cairn.engine.rows.cold.KeySummary}.
 */
@NullMarked
package io.cairn.engine.rows.cold;

import org.jspecify.annotations.NullMarked;
