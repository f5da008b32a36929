/** Tests of MULTI, EXEC and WATCH beside a real {@code redis-server}. */
@NullMarked
package io.cairn.server.transactions;

import org.jspecify.annotations.NullMarked;
