package io.cairn.server.migrate;

import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ToolException;
import java.io.IOException;

/**
 * Makes sure that a Redis or Valkey has its copy on disk before it takes over. It suspends its AOF for a full resync, and a
 * diskless load leaves no RDB file. After a crash it would restart empty, and the source would follow it.
 */
final class TargetFiles {
    private final Participant target;
    private final TimeLimit unlimited = new TimeLimit(Long.MAX_VALUE);

    TargetFiles(Participant target) {
        this.target = target;
    }

    /** Waits until the file that the target would load has the result of its last full resync. */
    void await() throws IOException, InterruptedException {
        if (usesAof()) {
            unlimited.await(() -> {
                InfoFields info = target.info("persistence");
                if (info.number("aof_rewrite_in_progress") == 0) {
                    require(
                            info.text("aof_last_bgrewrite_status").equals("ok")
                                    && info.text("aof_last_write_status").equals("ok"),
                            "AOF",
                            "run BGREWRITEAOF there, and ");
                }
                return hasCompleteAof(info) || !target.state().isLinkUp() || !usesAof();
            });
        } else if (!target.isCairn() && !target.directive("repl-diskless-load").equals("disabled")) {
            unlimited.await(this::hasNoChild);
            target.change("BGSAVE");
            unlimited.await(this::hasNoChild);
            require(target.info("persistence").text("rdb_last_bgsave_status").equals("ok"), "RDB file", "");
        }
    }

    /** Whether the target may lack its first AOF. INFO does not tell the first rewrite from later ones. */
    boolean mayLackAof() throws IOException {
        return usesAof() && !hasCompleteAof(target.info("persistence"));
    }

    private boolean usesAof() throws IOException {
        return !target.isCairn() && target.directive("appendonly").equals("yes");
    }

    private static boolean hasCompleteAof(InfoFields info) {
        return info.number("aof_enabled") == 1
                && info.number("aof_rewrite_in_progress") == 0
                && info.number("aof_rewrite_scheduled") == 0
                && info.text("aof_last_bgrewrite_status").equals("ok");
    }

    private boolean hasNoChild() throws IOException {
        InfoFields info = target.info("persistence");
        return info.number("rdb_bgsave_in_progress") == 0 && info.number("aof_rewrite_in_progress") == 0;
    }

    private void require(boolean isWritten, String file, String step) throws IOException {
        if (!isWritten) {
            throw new ToolException(
                    target + " cannot write its " + file + ", so a crash would lose the data",
                    "remove the cause that its server log names, then " + step + "repeat this command");
        }
    }
}
