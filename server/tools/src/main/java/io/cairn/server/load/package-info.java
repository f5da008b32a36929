/**
 * {@code cairn load}: bulk-loads files into a data directory while no server is running. The entry point is
 * {@link io.cairn.server.load.LoadTool}. {@code server.persistence} reads the files, as at a server's first start;
 * {@link io.cairn.engine.offline.DirectoryLoad} writes the data and resumes after an interruption.
 */
@NullMarked
package io.cairn.server.load;

import org.jspecify.annotations.NullMarked;
