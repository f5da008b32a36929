/**
 * Text that people write and read: {@link io.cairn.platform.text.TextEncoding} for the files that they have saved, and
 * {@link io.cairn.platform.text.Units} for the quantities that the status page and the tools show them. Any module may use
 * it.
 */
@NullMarked
package io.cairn.platform.text;

import org.jspecify.annotations.NullMarked;
