/**
 * {@code cairn rdb}: compares RDB files and prints their digests. {@link io.cairn.server.rdb.RdbCommand} declares the
 * subcommands; the module {@code snapshot} does the work.
 */
@NullMarked
package io.cairn.server.rdb;

import org.jspecify.annotations.NullMarked;
