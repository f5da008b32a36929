/** The randomized test that compares concurrent histories with a sequential model; start at {@code HistoryIT}. */
@NullMarked
package io.cairn.server.history;

import org.jspecify.annotations.NullMarked;
