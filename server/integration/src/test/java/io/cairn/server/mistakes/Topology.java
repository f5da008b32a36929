package io.cairn.server.mistakes;

import io.cairn.testing.nodes.Presets;

/** The kinds of deployments. */
enum Topology {
    PAIR(1, 2),
    GROUP(1, 3),
    CLUSTER(3, 2);

    static final int NODE_TIMEOUT_MILLIS = 1000;

    final int shards;
    final int nodesPerShard;

    Topology(int shards, int nodesPerShard) {
        this.shards = shards;
        this.nodesPerShard = nodesPerShard;
    }

    String[] directives() {
        return switch (this) {
            case PAIR -> new String[0];
            case GROUP -> Presets.group(NODE_TIMEOUT_MILLIS);
            case CLUSTER -> Presets.cluster(NODE_TIMEOUT_MILLIS);
        };
    }

    /** Returns the value of {@code cluster-enabled}, which a server or a tool needs to open a data directory. */
    String clusterEnabled() {
        return this == CLUSTER ? "yes" : "no";
    }
}
