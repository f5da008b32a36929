package io.cairn.server.monitoring;

import java.util.concurrent.CompletionStage;

/** Maps the paths of the monitoring port to pages. */
@FunctionalInterface
interface Site {
    /** The page at a path. The stage never completes exceptionally. This runs on the port's thread and must not block. */
    CompletionStage<Page> page(String path, Visitor visitor);
}
