/**
 * JSON documents. {@link io.cairn.engine.types.json.Document} reads one and has the storage layout, and
 * {@link io.cairn.engine.types.json.DocumentEditor} changes it. Values are addressed by position; paths belong to the
 * commands.
 *
 * <p>All input becomes canonical text first ({@link io.cairn.engine.types.json.CanonicalWriter}). Everything else
 * scans that text in place and builds no tree.
 */
@NullMarked
package io.cairn.engine.types.json;

import org.jspecify.annotations.NullMarked;
