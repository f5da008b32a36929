/**
 * The data directory and its generations. A generation is one copy of the data: a row store and its WAL.
 *
 * <p>{@link io.cairn.engine.directory.DataDirectory} defines the files,
 * {@link io.cairn.engine.directory.ActiveGeneration} is the generation in service, and
 * {@link io.cairn.engine.directory.Staging} builds the next one. Checkpoints, rollback points and the image of the
 * memory engine are also stored here.
 */
@NullMarked
package io.cairn.engine.directory;

import org.jspecify.annotations.NullMarked;
