/** Tests that compare MULTI, EXEC and WATCH with a real {@code redis-server}. */
@NullMarked
package io.cairn.server.transactions;

import org.jspecify.annotations.NullMarked;
