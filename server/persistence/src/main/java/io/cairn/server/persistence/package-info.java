/**
 * The server's snapshot files: SAVE, BGSAVE and LASTSAVE, and the import of another server's files at the first start
 * ({@link io.cairn.server.persistence.FirstStart}).
 */
@NullMarked
package io.cairn.server.persistence;

import org.jspecify.annotations.NullMarked;
