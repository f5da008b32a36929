/**
 * A linearizability checker for registers with compare-and-set. Clients record each {@code Request} and its outcome in
 * a {@code RegisterHistory}, and {@code Linearizability} searches for an order that explains the outcomes.
 */
@NullMarked
package io.cairn.testing.history;

import org.jspecify.annotations.NullMarked;
