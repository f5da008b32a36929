package io.cairn.server.cutover;

import io.cairn.server.tool.InfoFields;

/** The Replication section of a server's INFO. */
record ReplicationState(InfoFields info) {
    boolean isPrimary() {
        return info.text("role").equals("master");
    }

    /** Whether the server is a replica of port 0; see {@link CutOver}. */
    boolean isFenced() {
        return info.text("master_port").equals("0");
    }

    boolean isLinkUp() {
        return info.text("master_link_status").equals("up");
    }

    boolean isResyncing() {
        return info.number("master_sync_in_progress") == 1;
    }

    String id() {
        return info.text("master_replid");
    }

    long offset() {
        return info.number("master_repl_offset");
    }

    /** The offset up to which the server has applied the stream with the given ID, or -1 if it has another history. */
    long applied(String id) {
        long applied = isPrimary() ? offset() : info.number("slave_repl_offset");
        if (id.equals(id())) {
            return applied;
        }
        return id.equals(info.text("master_replid2")) ? Math.min(applied, info.number("second_repl_offset") - 1) : -1;
    }

    /** Whether the server has applied every write that the other one had. */
    boolean includes(ReplicationState other) {
        return !isResyncing() && !info.has("diverged_command") && applied(other.id()) >= other.offset();
    }
}
