package io.cairn.server.tool;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of INFO or CLUSTER INFO, or the subfields of one field. Control characters are replaced. This is the
 * tools' view of a node: its role, link and offsets are interpreted here.
 *
 * <p><i>Immutable.</i>
 */
public record InfoFields(Map<String, String> values) {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    /** Parses a reply. */
    public static InfoFields parse(String text) {
        return split(text, "\r?\n", ':');
    }

    /** The {@code name=value} subfields of a field. */
    public InfoFields parts(String name) {
        return split(text(name), ",", '=');
    }

    /** The subfields of the fields that are numbered from 0, such as {@code slave0}. */
    public List<InfoFields> numbered(String prefix) {
        return Stream.iterate(0, i -> has(prefix + i), i -> i + 1)
                .map(i -> parts(prefix + i))
                .toList();
    }

    /** The subfields of the databases that have keys. */
    public List<InfoFields> databases() {
        return databaseNumbers().stream().map(db -> parts("db" + db)).toList();
    }

    /** The databases that have keys, in ascending order. */
    public List<Integer> databaseNumbers() {
        return values.keySet().stream()
                .filter(name -> name.matches("db[0-9]{1,9}"))
                .map(name -> Integer.valueOf(name.substring("db".length())))
                .sorted()
                .toList();
    }

    /** Whether the server has keys. Ask it for the sections Keyspace and Dataset, because a key count can be too low. */
    public boolean hasKeys() {
        return !databases().isEmpty() || number("dataset_has_keys") == 1;
    }

    private static InfoFields split(String text, String separator, char assignment) {
        Map<String, String> values = new HashMap<>();
        for (String field : text.split(separator, -1)) {
            int at = field.indexOf(assignment);
            if (at > 0) {
                values.put(
                        field.substring(0, at),
                        CONTROL.matcher(field.substring(at + 1)).replaceAll("?"));
            }
        }
        return new InfoFields(values);
    }

    /** Whether the field exists. */
    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** A value, or an empty string if the field is missing. */
    public String text(String name) {
        return values.getOrDefault(name, "");
    }

    /** A value, or 0 if the field is missing or not an integer. */
    public long number(String name) {
        Long number = optionalNumber(name);
        return number == null ? 0 : number;
    }

    /** A value, or null if the field is missing or not an integer. */
    public @Nullable Long optionalNumber(String name) {
        try {
            return Long.valueOf(text(name));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** The command that administers the node's bus, according to the Cluster section of INFO. */
    public String busCommand() {
        return isGroup() ? "GROUP" : "CLUSTER";
    }

    public boolean isPrimary() {
        return text("role").equals("master");
    }

    public boolean isReplica() {
        return text("role").equals("slave");
    }

    public boolean isLinkUp() {
        return text("master_link_status").equals("up");
    }

    /** Whether the node is a replica in a full resync. */
    public boolean isResyncing() {
        return number("master_sync_in_progress") == 1;
    }

    /** Whether the node is configured for a standalone group. */
    public boolean isGroup() {
        return has("group_enabled");
    }

    public String replicationId() {
        return text("master_replid");
    }

    /** The end of the node's stream, which a replica may not have applied yet. */
    public long offset() {
        return number("master_repl_offset");
    }

    /** The epoch of the failover protocol, or 0. */
    public long epoch() {
        return number("repl_epoch");
    }

    /** Whether the node is a replica of this address. */
    public boolean follows(String host, int port) {
        return text("master_host").equalsIgnoreCase(host) && number("master_port") == port;
    }

    /** Whether the node is a replica of port 0, with which a migration stops the writes to its source. */
    public boolean isFenced() {
        return text("master_port").equals("0");
    }

    /** The offset up to which the node has applied the stream with the given ID, or -1 if it has another history. */
    public long applied(String id) {
        long applied = isPrimary() ? offset() : number("slave_repl_offset");
        if (id.equals(replicationId())) {
            return applied;
        }
        return id.equals(text("master_replid2")) ? Math.min(applied, number("second_repl_offset") - 1) : -1;
    }

    /** Whether the node has applied every write that the other one had. */
    public boolean includes(InfoFields other) {
        return !isResyncing() && !has("diverged_command") && applied(other.replicationId()) >= other.offset();
    }
}
