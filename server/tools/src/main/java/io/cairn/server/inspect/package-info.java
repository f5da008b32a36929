/**
 * The commands that read a data directory without changing it: {@code cairn check} and {@code cairn log}. The engine's
 * package {@code inspect} does the reading; this one has the options, the filters and the output.
 */
@NullMarked
package io.cairn.server.inspect;

import org.jspecify.annotations.NullMarked;
