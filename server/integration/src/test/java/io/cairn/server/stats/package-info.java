/** Tests of what the server counts, and of what it does now and then while clients are there or not. */
@NullMarked
package io.cairn.server.stats;

import org.jspecify.annotations.NullMarked;
