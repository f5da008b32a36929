/** Tests of atomic slot migration, against a second node or a peer that the test simulates. */
@NullMarked
package io.cairn.server.cluster.moves;

import org.jspecify.annotations.NullMarked;
