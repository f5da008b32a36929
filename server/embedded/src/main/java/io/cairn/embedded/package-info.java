/**
 * Runs a Cairn server inside a Java program. Start with {@link io.cairn.embedded.EmbeddedCairn#builder}.
 *
 * <p>This package and {@code io.cairn.junit} are the public Java API. All other packages are internal and can change in
 * any release.
 */
@NullMarked
package io.cairn.embedded;

import org.jspecify.annotations.NullMarked;
