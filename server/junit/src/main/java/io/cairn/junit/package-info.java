/**
 * Starts an embedded Cairn server for JUnit Jupiter tests, with {@link io.cairn.junit.CairnExtension}.
 *
 * <p>This package and {@code io.cairn.embedded} are the public Java API.
 */
@NullMarked
package io.cairn.junit;

import org.jspecify.annotations.NullMarked;
