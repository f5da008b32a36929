/** Tests of the server's statistics, and of its periodic tasks with and without clients. */
@NullMarked
package io.cairn.server.stats;

import org.jspecify.annotations.NullMarked;
