package io.cairn.server.rebalance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A slot migration as reported by CLUSTER GETSLOTMIGRATIONS.
 *
 * <p><i>Immutable.</i>
 *
 * @param state the state, named as in Valkey
 * @param message the failure reason
 */
record MigrationStatus(String name, boolean isExport, String slots, String target, String state, String message) {
    private static final List<String> ENDS = List.of("success", "failed", "cancelled");

    /** Returns the migrations that a node reports, newest first. */
    static List<MigrationStatus> of(ServerSession connection) throws IOException {
        connection.send("CLUSTER", "GETSLOTMIGRATIONS");
        List<MigrationStatus> all = new ArrayList<>();
        for (Object each : connection.receiveAll()) {
            Map<String, String> fields = new HashMap<>();
            List<?> words = (List<?>) each;
            for (int i = 0; i + 1 < words.size(); i += 2) {
                fields.put(text(words.get(i)), text(words.get(i + 1)));
            }
            all.add(new MigrationStatus(
                    fields.getOrDefault("name", ""),
                    fields.getOrDefault("operation", "").equals("EXPORT"),
                    fields.getOrDefault("slot_ranges", ""),
                    fields.getOrDefault("target_node", ""),
                    fields.getOrDefault("state", ""),
                    fields.getOrDefault("message", "")));
        }
        return all;
    }

    private static String text(Object word) {
        return word instanceof byte[] bytes ? new String(bytes, UTF_8) : "";
    }

    boolean isOver() {
        return ENDS.contains(state);
    }

    boolean hasSucceeded() {
        return state.equals("success");
    }
}
