package io.cairn.server.cluster.node;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.OpenSlots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The format of {@code nodes.conf}, which operators may read and edit: one line per node, and one with the epochs.
 *
 * <pre>
 *     id ip:port@bus[,hostname[,name=value...]] flags primary|- pinged ponged epoch connected|disconnected [slots...]
 *     vars currentEpoch N lastVoteEpoch N
 * </pre>
 *
 * <p>Slots are {@code n}, {@code a-b}, and on this node's line {@code [n->-id]} for a migrating slot and
 * {@code [n-<-id]} for an importing one. After the epochs, {@code lostSlots} lists the slots whose keys must be
 * deleted, {@code givenSlots} lists pending handovers as {@code id:epoch:slots}, {@code openSlots} holds the
 * replicated {@link OpenSlots}, {@code foreignNodes} lists the {@linkplain KnownNode#isForeign foreign} nodes, and
 * {@code loginNodes} those that {@linkplain KnownNode#mustLogIn must log in}; Redis ignores all five, and releases
 * before 2.0 drop the last. With TLS on the bus, that list is called {@code tlsLoginNodes}, and {@code loginNodes} is ignored,
 * because release 2.0 has counted every certificate as a login. Nodes in handshake are omitted.
 *
 * <p>If the epochs are missing, the highest config epoch is used, and this node is assumed to have voted in it.
 *
 * <p><i>Immutable.</i>
 */
final class NodesText {
    private static final Pattern ID = Pattern.compile("[0-9a-z]{40}");
    private static final Pattern ADDRESS =
            Pattern.compile("([^@,\\s]*):(\\d{1,5})(?:@(\\d{1,5}))?(?:,([^,\\s]*)(,.*)?)?");
    private static final Pattern OPEN = Pattern.compile("\\[(\\d{1,5})-([<>])-([0-9a-z]{40})]");
    private static final int FIELDS = 8;
    private static final int BUS_PORT_OFFSET = 10_000;
    private static final int MAX_PORT = 65_535;

    private NodesText() {}

    /**
     * Signals a corrupt {@code nodes.conf}.
     *
     * <p><i>Immutable.</i>
     */
    static final class CorruptException extends Exception {
        private static final long serialVersionUID = 1;

        CorruptException(int line, String reason) {
            super("line " + line + ": " + reason);
        }
    }

    static String write(KnownNodes nodes, boolean isSecure, Clock clock) {
        StringBuilder out = new StringBuilder();
        for (KnownNode node : nodes.all()) {
            if (!node.is(NodeFlag.HANDSHAKE)) {
                line(out, nodes, node, isSecure, clock);
            }
        }
        out.append("vars currentEpoch ").append(nodes.currentEpoch());
        out.append(" lastVoteEpoch ").append(nodes.lastVoteEpoch);
        if (!nodes.lost.isEmpty()) {
            out.append(" lostSlots ").append(ranges(nodes.lost));
        }
        if (!nodes.given.isEmpty()) {
            Map<KnownNodes.Given, BitSet> given = new LinkedHashMap<>();
            nodes.given.forEach((slot, to) ->
                    given.computeIfAbsent(to, each -> new BitSet()).set(slot));
            List<String> words = new ArrayList<>();
            given.forEach((to, slots) -> words.add(to.to().id() + ":" + to.epoch() + ":" + ranges(slots)));
            out.append(" givenSlots ").append(String.join(";", words));
        }
        if (!nodes.replicated.equals(OpenSlots.NONE)) {
            out.append(" openSlots ").append(nodes.replicated.encode());
        }
        ids(out, "foreignNodes", nodes, KnownNode::isForeign);
        ids(out, isSecure ? "tlsLoginNodes" : "loginNodes", nodes, KnownNode::mustLogIn);
        return out.append('\n').toString();
    }

    private static void ids(StringBuilder out, String name, KnownNodes nodes, Predicate<KnownNode> isListed) {
        List<String> ids =
                nodes.all().stream().filter(isListed).map(KnownNode::id).toList();
        if (!ids.isEmpty()) {
            out.append(' ').append(name).append(' ').append(String.join(";", ids));
        }
    }

    private static String ranges(BitSet slots) {
        return SlotRanges.text(slots).replace(' ', ',');
    }

    private static void line(StringBuilder out, KnownNodes nodes, KnownNode node, boolean isSecure, Clock clock) {
        out.append(node.id()).append(' ').append(node.ip()).append(':').append(node.port());
        out.append('@').append(node.busPort()).append(',').append(node.hostname());
        out.append(",shard-id=").append(node.shard());
        if (node.secondPort() > 0) {
            out.append(isSecure ? ",tcp-port=" : ",tls-port=").append(node.secondPort());
        }
        List<String> flags = new ArrayList<>();
        node.flags().forEach(flag -> flags.add(flag.word()));
        out.append(' ').append(flags.isEmpty() ? "noflags" : String.join(",", flags));
        KnownNode primary = node.primary();
        out.append(' ').append(primary == null ? "-" : primary.id());
        out.append(' ').append(node.pingSentTimestamp(clock)).append(' ').append(node.pongReceivedTimestamp(clock));
        out.append(' ').append(node.configEpoch());
        boolean isConnected = node == nodes.myself() || (node.link != null && node.link.wire() != null);
        out.append(isConnected ? " connected" : " disconnected");
        BitSet slots = (BitSet) node.slots.clone();
        slots.andNot(nodes.doubtful); // After a restart, any claim to these slots must be accepted.
        for (int from = slots.nextSetBit(0); from >= 0; ) {
            int to = slots.nextClearBit(from) - 1;
            out.append(' ').append(from);
            if (to > from) {
                out.append('-').append(to);
            }
            from = slots.nextSetBit(to + 1);
        }
        if (node == nodes.myself()) {
            nodes.migrating.forEach((slot, other) -> out.append(" [")
                    .append(slot)
                    .append("->-")
                    .append(other.id())
                    .append(']'));
            nodes.importing.forEach((slot, other) -> out.append(" [")
                    .append(slot)
                    .append("-<-")
                    .append(other.id())
                    .append(']'));
        }
        out.append('\n');
    }

    /** Parses the file's content. Returns null if it is empty, as it is for a new node. */
    static @Nullable KnownNodes read(String text, boolean isSecure, long nowMillis) throws CorruptException {
        List<String[]> lines = new ArrayList<>();
        int mine = -1;
        int number = 0;
        for (String line : text.split("\n", -1)) {
            number++;
            String[] fields = line.strip().split("\\s+");
            lines.add(fields);
            if (fields.length < FIELDS && !fields[0].isEmpty() && !fields[0].equals("vars")) {
                throw new CorruptException(
                        number, "has " + fields.length + " fields, at least " + FIELDS + " are needed");
            }
            if (isNode(fields) && List.of(fields[2].split(",")).contains(NodeFlag.MYSELF.word())) {
                if (mine >= 0) {
                    throw new CorruptException(number, "more than one node is flagged \"myself\"");
                }
                mine = number - 1;
            }
        }
        if (text.isBlank()) {
            return null;
        }
        boolean isWhole = text.endsWith("\n") || lines.get(lines.size() - 1)[0].equals("vars");
        if (!isWhole) {
            throw new CorruptException(number, "unexpected end of file; if the line is complete, add a newline");
        }
        if (mine < 0) {
            throw new CorruptException(number, "no node is flagged \"myself\"");
        }
        return new Reader(lines, mine, nowMillis).read(isSecure);
    }

    private static boolean isNode(String[] fields) {
        return fields.length >= FIELDS && !fields[0].equals("vars");
    }

    /** Parses lines whose number of fields has already been checked. */
    private static final class Reader {
        private final List<String[]> lines;
        private final KnownNodes nodes;
        private final long nowMillis;
        private final Map<String, Integer> lineOf = new HashMap<>();
        private String[] vars = {};
        private int number;

        Reader(List<String[]> lines, int mine, long nowMillis) throws CorruptException {
            this.lines = lines;
            this.nowMillis = nowMillis;
            number = mine + 1;
            nodes = new KnownNodes(id(lines.get(mine)[0]), nowMillis);
        }

        KnownNodes read(boolean isSecure) throws CorruptException {
            for (number = 1; number <= lines.size(); number++) {
                String[] fields = lines.get(number - 1);
                if (isNode(fields)) {
                    identity(fields);
                }
            }
            for (number = 1; number <= lines.size(); number++) {
                String[] fields = lines.get(number - 1);
                if (fields[0].equals("vars")) {
                    vars = fields;
                } else if (isNode(fields)) {
                    relations(fields);
                }
            }
            long latest =
                    nodes.all().stream().mapToLong(KnownNode::configEpoch).max().orElse(0);
            nodes.currentEpoch(Math.max(latest, epoch("currentEpoch", latest)));
            nodes.lastVoteEpoch = epoch("lastVoteEpoch", nodes.currentEpoch());
            for (String lost : variable("lostSlots")) {
                nodes.lost.or(ranges(lost));
            }
            for (String given : variable("givenSlots")) {
                given(given);
            }
            for (String open : variable("openSlots")) {
                try {
                    nodes.replicated = OpenSlots.parse(open);
                } catch (IllegalArgumentException e) {
                    throw corrupt("\"" + open + "\" is not a list of open slots");
                }
            }
            others("foreignNodes").forEach(node -> node.foreign(true));
            others("tlsLoginNodes").forEach(node -> node.mustLogIn(true));
            if (!isSecure) {
                others("loginNodes").forEach(node -> node.mustLogIn(true));
            }
            return nodes;
        }

        /** Returns the other nodes whose IDs a variable lists. */
        private List<KnownNode> others(String name) throws CorruptException {
            List<KnownNode> listed = new ArrayList<>();
            for (String id : variable(name)) {
                KnownNode node = nodes.find(id(id));
                if (node != null && node != nodes.myself()) { // An operator may have deleted its line.
                    listed.add(node);
                }
            }
            return listed;
        }

        /** Returns the semicolon-separated values of a variable, or an empty list if it is missing. */
        private List<String> variable(String name) {
            int at = List.of(vars).indexOf(name);
            return at > 0 && at < vars.length - 1 ? List.of(vars[at + 1].split(";", -1)) : List.of();
        }

        private BitSet ranges(String text) throws CorruptException {
            try {
                return SlotRanges.of(text.replace(',', ' '));
            } catch (IllegalArgumentException e) {
                throw corrupt("\"" + text + "\" is not a list of slots");
            }
        }

        private void given(String text) throws CorruptException {
            String[] parts = text.split(":", -1);
            if (parts.length != 3) {
                throw corrupt("\"" + text + "\" is not id:epoch:slots");
            }
            KnownNodes.Given to = new KnownNodes.Given(known(parts[0]), number(parts[1], Long.MAX_VALUE / 2));
            BitSet slots = ranges(parts[2]);
            for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
                if (nodes.owner(slot) == nodes.myself()) { // Otherwise the handover is already resolved.
                    nodes.given.put(slot, to);
                }
            }
        }

        private CorruptException corrupt(String reason) {
            return new CorruptException(number, reason);
        }

        private String id(String text) throws CorruptException {
            if (!ID.matcher(text).matches()) {
                throw corrupt("\"" + text + "\" is not a node ID");
            }
            return text;
        }

        private long number(String text, long max) throws CorruptException {
            try {
                long value = Long.parseLong(text);
                if (value >= 0 && value <= max) {
                    return value;
                }
            } catch (NumberFormatException e) {
                throw corrupt("\"" + text + "\" is not a number");
            }
            throw corrupt(text + " is not between 0 and " + max);
        }

        private void identity(String[] fields) throws CorruptException {
            String id = id(fields[0]);
            Integer before = lineOf.put(id, number);
            if (before != null) {
                throw corrupt("node " + id + " is already defined in line " + before);
            }
            KnownNode known = nodes.find(id);
            KnownNode node = known == null ? nodes.add(id, nowMillis) : known;
            Matcher address = ADDRESS.matcher(fields[1]);
            if (!address.matches()) {
                throw corrupt("\"" + fields[1] + "\" is not an address");
            }
            int port = (int) number(address.group(2), MAX_PORT);
            int busPort = address.group(3) == null ? port + BUS_PORT_OFFSET : (int) number(address.group(3), MAX_PORT);
            int secondPort = 0;
            String more = address.group(5) == null ? "" : address.group(5);
            for (String pair : more.split(",", -1)) {
                if (pair.startsWith("shard-id=")) {
                    node.shard(id(pair.substring("shard-id=".length())));
                } else if (pair.startsWith("tls-port=") || pair.startsWith("tcp-port=")) {
                    // Redis writes both ports.
                    int either = (int) number(pair.substring("tls-port=".length()), MAX_PORT);
                    secondPort = either == port ? secondPort : either;
                }
            }
            node.address(address.group(1), port, secondPort, busPort);
            node.hostname(address.group(4) == null ? "" : address.group(4));
            for (String word : fields[2].split(",", -1)) {
                flag(node, word);
            }
        }

        private void flag(KnownNode node, String word) throws CorruptException {
            if (word.equals("noflags")) {
                return;
            }
            for (NodeFlag flag : NodeFlag.values()) {
                if (flag.word().equals(word)) {
                    if (flag == NodeFlag.REPLICA) {
                        node.beReplica(null);
                    } else if (flag == NodeFlag.PRIMARY) {
                        node.bePrimary();
                    } else {
                        node.set(flag, true);
                    }
                    if (flag == NodeFlag.FAILED) {
                        node.failedMillis = nowMillis;
                    }
                    return;
                }
            }
            throw corrupt("\"" + word + "\" is not a node flag");
        }

        private void relations(String[] fields) throws CorruptException {
            KnownNode node = known(fields[0]);
            if (!fields[3].equals("-")) {
                node.beReplica(known(fields[3]));
            }
            if (fields[4].charAt(0) != '0') {
                node.pingSentMillis = nowMillis;
            }
            if (fields[5].charAt(0) != '0') {
                node.pongReceivedMillis = nowMillis;
            }
            node.configEpoch(number(fields[6], Long.MAX_VALUE / 2));
            for (int i = FIELDS; i < fields.length; i++) {
                slots(node, fields[i]);
            }
        }

        private KnownNode known(String id) throws CorruptException {
            KnownNode node = nodes.find(id);
            if (node == null) {
                throw corrupt("there is no line for node " + id);
            }
            return node;
        }

        private void slots(KnownNode node, String text) throws CorruptException {
            Matcher open = OPEN.matcher(text);
            if (open.matches()) {
                int slot = (int) number(open.group(1), Topology.SLOTS - 1);
                (open.group(2).equals(">") ? nodes.migrating : nodes.importing).put(slot, known(open.group(3)));
                return;
            }
            String[] ends = text.split("-", 2);
            int from = (int) number(ends[0], Topology.SLOTS - 1);
            int to = ends.length == 1 ? from : (int) number(ends[1], Topology.SLOTS - 1);
            if (to < from) {
                throw corrupt("slots " + text + " are in descending order");
            }
            for (int slot = from; slot <= to; slot++) {
                KnownNode owner = nodes.owner(slot);
                if (owner != null && owner != node) {
                    throw corrupt("slot " + slot + " is already assigned to node " + owner.id());
                }
                nodes.own(slot, node);
            }
        }

        private long epoch(String name, long missing) throws CorruptException {
            number = lines.indexOf(vars) + 1;
            int at = List.of(vars).indexOf(name);
            if (at == vars.length - 1 && at > 0) {
                throw corrupt("the value of " + name + " is missing");
            }
            return at < 0 ? missing : number(vars[at + 1], Long.MAX_VALUE / 2);
        }
    }
}
