/**
 * The list type. {@link io.cairn.engine.types.list.Lists} has the operations. A small list is packed into its meta row,
 * and a large one is stored in blocks of items.
 */
@NullMarked
package io.cairn.engine.types.list;

import org.jspecify.annotations.NullMarked;
