/**
 * Stores files in a directory or an S3 bucket, without knowing their contents. {@link io.cairn.server.backup.storage.Locations}
 * returns the {@link io.cairn.server.backup.storage.Storage} for a path or URL.
 */
@NullMarked
package io.cairn.server.backup.storage;

import org.jspecify.annotations.NullMarked;
