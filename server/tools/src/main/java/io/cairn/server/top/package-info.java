/**
 * {@code cairn top}: what limits a running server, and what takes its disk space. A {@code Probe} watches one node for an
 * interval, {@code Limit} names the cause, and {@code SpaceReport} adds up a sample of the keys. The records are also
 * the JSON output.
 */
@NullMarked
package io.cairn.server.top;

import org.jspecify.annotations.NullMarked;
