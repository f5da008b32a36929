/**
 * {@code cairn migrate}, which moves the role of the primary from a running server to a Cairn node or group, or back.
 * {@code Checks} finds obstacles, {@code Copy} replicates the data, and {@code CutOver} exchanges the roles. The command keeps
 * no state of its own. It derives its step from the roles of the servers, so it can be killed and repeated at any time.
 */
@NullMarked
package io.cairn.server.migrate;

import org.jspecify.annotations.NullMarked;
