/** Tests of rows in memory, which stay below {@code maxmemory}, and of MEMORY. */
@NullMarked
package io.cairn.server.memory;

import org.jspecify.annotations.NullMarked;
