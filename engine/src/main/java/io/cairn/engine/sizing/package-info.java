/**
 * Estimates the disk space of keys. {@link io.cairn.engine.sizing.DryLoad} builds the rows of a bulk load and measures
 * them without storing them, for {@code cairn rdb report}. {@link io.cairn.engine.sizing.SpaceSample} samples the files of
 * a running store, for {@code cairn top --space}.
 */
@NullMarked
package io.cairn.engine.sizing;

import org.jspecify.annotations.NullMarked;
