/**
 * What all modules need from the operating system. {@link io.cairn.platform.Platform} has everything that differs
 * between systems, and {@link io.cairn.platform.SystemError} classifies their errors in any language. The subpackages
 * have the threads, the files and the clock.
 */
@NullMarked
package io.cairn.platform;

import org.jspecify.annotations.NullMarked;
