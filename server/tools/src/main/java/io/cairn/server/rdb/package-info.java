/**
 * {@code cairn rdb}: reports on RDB files, compares them and prints their digests. {@link io.cairn.server.rdb.RdbCommand} declares the
 * subcommands; the package {@code report} and the module {@code snapshot} do the work.
 */
@NullMarked
package io.cairn.server.rdb;

import org.jspecify.annotations.NullMarked;
