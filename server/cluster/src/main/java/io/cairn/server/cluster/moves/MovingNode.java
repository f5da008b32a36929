package io.cairn.server.cluster.moves;

import io.cairn.engine.Engine;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.tls.Tls;

/**
 * The parts of the server that slot migrations use.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param logged the commands that appear in the WAL, by the names that they have there
 * @param source the source address of outgoing connections
 */
public record MovingNode(
        Engine engine,
        ClusterControl control,
        Configuration configuration,
        CommandTable logged,
        SourceAddress source,
        Tls tls) {}
