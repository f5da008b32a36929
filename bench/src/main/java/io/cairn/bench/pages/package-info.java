/**
 * Generates documentation from declarations in the code: {@code conf/cairn.conf} from the directives, and tables in
 * {@code docs/} from the commands and metrics.
 *
 * <p>{@code cairn-bench pages} writes them through {@link io.cairn.bench.pages.Pages}, and a test checks that the
 * committed files are up to date.
 */
@NullMarked
package io.cairn.bench.pages;

import org.jspecify.annotations.NullMarked;
