/**
 * Access to local files. {@link io.cairn.platform.files.StateFile} and {@link
 * io.cairn.platform.files.LocalFiles} have the durable writes, and {@link
 * io.cairn.platform.files.DiskCalls} observes them. {@link io.cairn.platform.files.Directory} is an interface, so that
 * tests can simulate any disk failure.
 */
@NullMarked
package io.cairn.platform.files;

import org.jspecify.annotations.NullMarked;
