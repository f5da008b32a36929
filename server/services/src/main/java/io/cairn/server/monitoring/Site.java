package io.cairn.server.monitoring;

import java.util.concurrent.CompletionStage;

/** What stands at each path of the port. */
@FunctionalInterface
interface Site {
    /** The page at a path, now or later; never fails. To be called from the port's thread, which must not wait. */
    CompletionStage<Page> page(String path);
}
