package io.cairn.server.migrate;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Names the settings with which a target would treat clients or their data differently. Replication copies none of them. */
final class SettingsChecks {
    /** The directives of durability, eviction, events, client limits and access, but not those of a machine or its tuning. */
    private static final List<String> COMPARED = List.of("""
            appendfsync stop-writes-on-bgsave-error min-replicas-to-write min-replicas-max-lag replica-serve-stale-data
            maxmemory-policy maxmemory-samples lfu-decay-time lfu-log-factor import-mode
            notify-keyspace-events tracking-table-max-keys locale-collate availability-zone
            stream-node-max-entries stream-node-max-bytes stream-idmp-duration stream-idmp-maxsize
            maxclients timeout tcp-keepalive busy-reply-threshold proto-max-bulk-len maxmemory-clients
            client-query-buffer-limit client-output-buffer-limit
            slowlog-log-slower-than slowlog-max-len latency-monitor-threshold
            protected-mode acl-pubsub-default enable-debug-command enable-protected-configs
            tls-auth-clients tls-auth-clients-user tls-protocols""".split("\\s+"));

    /** The directives of which it matters only whether they are set. */
    private static final List<String> LISTENERS = List.of("port", "tls-port", "unixsocket");

    private final Move move;
    private final Participant source;
    private final Findings findings;

    SettingsChecks(Move move, Findings findings) {
        this.move = move;
        this.source = move.source();
        this.findings = findings;
    }

    void run() throws IOException {
        Map<String, String> before = settings(source);
        for (Participant target : move.targets()) {
            Map<String, String> after = settings(target);
            for (String name : COMPARED) {
                String old = before.get(name);
                String next = after.get(name);
                if (old != null && next != null && !normalized(name, old).equals(normalized(name, next))) {
                    findings.warning(
                            difference(name, old, target, next), "settings are not replicated, so configure it there");
                    // These could lock out clients, expose the target, or stop its writes.
                    if (!name.matches("tls-.*|protected-mode|min-replicas-to-write")) {
                        findings.fixes().set(target, name, old);
                    }
                }
            }
            for (String name : LISTENERS) {
                if (isSet(before, name) != isSet(after, name)) {
                    findings.warning(
                            "only " + (isSet(before, name) ? source : target) + " has a " + name,
                            "check how the clients connect");
                }
            }
            if (target.isCairn()
                    && !source.isCairn()
                    && before.getOrDefault("notify-keyspace-events", "").matches(".*[STIV].*")) {
                findings.warning(
                        source + " publishes subkey notifications, but " + target + " does not",
                        "subscribe to the notifications of keys instead");
            }
            checkLimit(before, target, after);
        }
    }

    /** The directive that limits the data depends on the engine, and the size of the data does too. */
    private void checkLimit(Map<String, String> before, Participant target, Map<String, String> after) {
        String old = limit(before);
        String next = limit(after);
        if (isSet(before, old) && !isSet(after, next)) {
            findings.warning(
                    source + " limits its data with " + old + " " + before.get(old) + ", but " + target
                            + " would never evict keys",
                    "set its " + next + " if it is a cache");
        } else if (isSet(after, next)
                && (!isSet(before, old) || (old.equals(next) && !Objects.equals(before.get(old), after.get(next))))) {
            findings.warning(
                    target + " limits its data with " + next + " " + after.get(next) + ", unlike " + source,
                    "check that it may evict keys or refuse writes at that size");
        }
    }

    private String difference(String name, String old, Participant target, String next) {
        return name + " is \"" + old + "\" on " + source + ", but \"" + next + "\" on " + target;
    }

    private static String limit(Map<String, String> settings) {
        return "rocksdb".equals(settings.get("engine")) ? "maxdisk" : "maxmemory";
    }

    private static boolean isSet(Map<String, String> settings, String name) {
        return !settings.getOrDefault(name, "").matches("0?");
    }

    /**
     * Releases list the event classes in different orders, and only some include arrays in {@code A}. The buffer of replicas
     * does not concern clients.
     */
    private static String normalized(String name, String value) {
        return switch (name) {
            case "notify-keyspace-events" ->
                Arrays.toString(value.replace("A", "g$lshzxetd")
                        .replace("a", "")
                        .chars()
                        .sorted()
                        .toArray());
            case "client-output-buffer-limit" -> value.replaceAll("(slave|replica)( [0-9]+)+", "");
            default -> value;
        };
    }

    private static Map<String, String> settings(Participant server) throws IOException {
        List<Object> reply = server.list("CONFIG", "GET", "*");
        Map<String, String> settings = new HashMap<>();
        for (int i = 0; i + 1 < reply.size(); i += 2) {
            settings.put(Participant.text(reply.get(i)), Participant.text(reply.get(i + 1)));
        }
        return settings;
    }
}
