/**
 * Datasets that tests can generate and compare. {@link io.cairn.testing.dataset.Dump} holds keys and values in memory,
 * and {@link io.cairn.testing.dataset.Peers} writes them to a server and reads them back.
 */
@NullMarked
package io.cairn.testing.dataset;

import org.jspecify.annotations.NullMarked;
