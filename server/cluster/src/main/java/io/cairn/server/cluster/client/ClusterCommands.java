package io.cairn.server.cluster.client;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.EXCLUSIVE;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.NO_ASYNC_LOADING;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.PREEMPTS;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.READS_ALL_KEYS;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.engine.keyspace.batch.WholeDatabases;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.Exports;
import io.cairn.server.cluster.moves.MoveService;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.InfoValues;
import io.cairn.server.session.Session;
import io.netty.util.NetUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER, ASKING, READONLY and READWRITE. CLUSTER and ASKING are rejected when cluster mode is disabled.
 *
 * <p>Subcommands that change state wait for the disk, so they run off the event loop.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ClusterCommands {
    private static final String DISABLED = "ERR This instance has cluster support disabled";
    private static final String SET_SLOT =
            "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP";
    private static final String BUSY = "BUSY A long-running command may still write to the slot: try again";
    private static final int PORT_MAX = 65535;

    /**
     * The minimum time to wait for commands that started before a slot migration, even if the busy script threshold is
     * lower.
     */
    private static final long MIN_AWAITED_MILLIS = 5_000;

    private final @Nullable Node node;

    /** The services that the commands use in cluster mode. */
    private record Node(
            ClusterControl control,
            SlotData slots,
            ClusterReplies replies,
            Configuration configuration,
            MoveService moves) {}

    private ClusterCommands(@Nullable Node node) {
        this.node = node;
    }

    /** Creates the commands for a server with cluster mode disabled. */
    public static ClusterCommands disabled() {
        return new ClusterCommands(null);
    }

    /** Creates the commands for a cluster node. */
    public static ClusterCommands of(
            ClusterControl control, SlotData slots, Configuration configuration, MoveService moves) {
        return new ClusterCommands(
                new Node(control, slots, new ClusterReplies(control, configuration), configuration, moves));
    }

    /** Returns the fields of CLUSTER INFO, or none if cluster mode is disabled. */
    public InfoValues info() {
        Node known = node;
        return known == null ? new InfoValues() : known.replies().info();
    }

    private Node node() {
        Node known = node;
        if (known == null) {
            throw new CommandException(DISABLED);
        }
        return known;
    }

    private ClusterControl control() {
        return node().control();
    }

    // ---- declarations

    /** Returns the command declarations. */
    public List<Command> commands() {
        return List.of(
                cluster(),
                Command.of(
                                "clusterscan",
                                -2,
                                call -> ClusterScan.of(call, control().topology()))
                        .flags(READONLY, WHOLE_KEYSPACE)
                        .keys(KeySpec.one(1, KeySpec.Access.NOT_KEY))
                        .categories("keyspace")
                        .group("cluster")
                        .build(),
                SlotRemoval.trimSlots(this::trimSlots).build(),
                mode("asking", session -> {
                            node();
                            session.slots().ask();
                        })
                        .build(),
                mode("readonly", session -> session.slots().readOnly(true))
                        .flags(LOADING, STALE)
                        .build(),
                mode("readwrite", session -> session.slots().readOnly(false))
                        .flags(LOADING, STALE)
                        .build());
    }

    /**
     * Declares a command that sets a connection flag. As in Valkey 9, READONLY and READWRITE also succeed
     * outside a cluster, where they matter only with {@code linearizable-reads} or CLIENT CAPA REDIRECT.
     */
    private Command.Builder mode(String name, Consumer<Session> change) {
        return Command.of(name, 1, call -> {
                    change.accept(Session.of(call));
                    return Reply.OK;
                })
                .flags(FAST)
                .categories("connection")
                .group("cluster");
    }

    private static Command.Builder read(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(STALE);
    }

    static Command.Builder change(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(ADMIN, STALE, NO_ASYNC_LOADING, OFF_LOOP);
    }

    private Command cluster() {
        Command.Builder all = Command.container("cluster").group("cluster");
        addReads(all);
        addSlots(all);
        addNodes(all);
        SlotMigration.add(all, () -> node().moves(), call -> node().replies().nodes(isSecure(call)));
        return all.sub(Command.of("help", 2, call -> help()).flags(LOADING, STALE))
                .build();
    }

    private void addReads(Command.Builder all) {
        all.sub(read("nodes", 2, call -> node().replies().nodes(isSecure(call))))
                .sub(read("slots", 2, call -> node().replies().slots(isSecure(call))))
                .sub(read("shards", 2, call -> node().replies().shards()))
                .sub(read("links", 2, call -> node().replies().links()))
                .sub(read(
                        "info",
                        2,
                        call -> new Reply.Verbatim(
                                "txt", node().replies().info().lines().getBytes(StandardCharsets.UTF_8))))
                .sub(read(
                        "myid",
                        2,
                        call -> Reply.bulk(control().topology().myself().id())))
                .sub(read(
                        "myshardid",
                        2,
                        call -> Reply.bulk(control().topology().myself().shardId())))
                .sub(read("keyslot", 3, this::keySlot))
                .sub(read("countkeysinslot", 3, this::countKeys).flags(WHOLE_KEYSPACE))
                .sub(read("getkeysinslot", 4, this::keysInSlot).flags(WHOLE_KEYSPACE, READS_ALL_KEYS))
                .sub(Command.of(
                                "slot-stats",
                                -4,
                                call -> SlotStats.of(call, control().topology()))
                        .flags(LOADING, STALE, WHOLE_KEYSPACE));
    }

    private void addSlots(Command.Builder all) {
        all.sub(change("addslots", -3, call -> ok(control -> control.addSlots(slots(call)))))
                .sub(change("addslotsrange", -4, call -> ok(control -> control.addSlots(ranges(call)))))
                .sub(change("delslots", -3, call -> delete(slots(call))))
                .sub(change("delslotsrange", -4, call -> delete(ranges(call))))
                .sub(SlotRemoval.flushSlot(call -> {
                    node();
                    return SlotRemoval.delete(call, SlotRemoval.flushed(call));
                }))
                .sub(change("flushslots", 2, this::flushSlots))
                .sub(change("setslot", -4, this::setSlot));
    }

    private void addNodes(Command.Builder all) {
        all.sub(change("meet", -4, call -> meet(call, control())))
                .sub(change("forget", 3, call -> ok(control -> control.forget(call.text(2)))))
                .sub(change("replicate", -3, this::replicate).flags(EXCLUSIVE, PREEMPTS))
                .sub(ask("replicas", this::replicas))
                .sub(ask("slaves", this::replicas))
                .sub(ask("count-failure-reports", this::failureReports))
                .sub(change("failover", -2, call -> failover(call, control())))
                .sub(Command.of("reset", -2, this::reset).flags(ADMIN, NOSCRIPT, STALE, OFF_LOOP, EXCLUSIVE, PREEMPTS))
                .sub(change("bumpepoch", 2, this::bumpEpoch))
                .sub(change("set-config-epoch", 3, this::setConfigEpoch))
                .sub(change("saveconfig", 2, call -> ok(ClusterControl::saveConfig)));
    }

    private static Command.Builder ask(String name, Handler handler) {
        return Command.of(name, 3, handler).flags(ADMIN, STALE);
    }

    private Reply ok(Consumer<ClusterControl> change) {
        change.accept(control());
        return Reply.OK;
    }

    // ---- slots

    private Reply keySlot(Call call) {
        node();
        return Reply.integer(KeySlot.of(call.arg(2)));
    }

    private Reply countKeys(Call call) {
        node();
        long slot = call.integer(2);
        if (slot < 0 || slot >= Topology.SLOTS) {
            throw new CommandException("ERR Invalid slot");
        }
        WholeDatabases whole = call.batch().whole();
        return Reply.integer(whole.betweenCommits(() -> whole.keysInSlot((int) slot)));
    }

    private Reply keysInSlot(Call call) {
        node();
        long slot = call.integer(2);
        long max = call.integer(3);
        if (slot < 0 || slot >= Topology.SLOTS || max < 0) {
            throw new CommandException("ERR Invalid slot or number of keys");
        }
        long expected = Math.min(max, call.batch().whole().keysInSlot((int) slot));
        call.batch().needs().expectRows(expected);
        Parts found = call.parts(expected);
        try (KeyWalk keys = KeyWalk.ofSlot(call.batch(), (int) slot)) {
            keys.seekToFirst();
            for (long left = max; left > 0 && keys.valid(); left--) {
                found.addNamed(Reply.bulk(keys.key()));
                keys.next();
            }
        }
        return Reply.array(found.list());
    }

    private BitSet slots(Call call) {
        node();
        List<Integer> named = new ArrayList<>();
        for (int i = 2; i < call.count(); i++) {
            named.add(SlotArguments.slot(call.arg(i)));
        }
        return once(named);
    }

    private BitSet ranges(Call call) {
        node();
        if (call.count() % 2 == 1) {
            throw CommandException.arity("cluster|" + call.text(1).toLowerCase(Locale.ROOT));
        }
        List<Integer> named = new ArrayList<>();
        for (int i = 2; i < call.count(); i += 2) {
            int first = SlotArguments.slot(call.arg(i));
            int last = SlotArguments.slot(call.arg(i + 1));
            if (first > last) {
                throw new CommandException(
                        "ERR start slot number " + first + " is greater than end slot number " + last);
            }
            for (int slot = first; slot <= last; slot++) {
                named.add(slot);
            }
        }
        return once(named);
    }

    private static BitSet once(List<Integer> named) {
        BitSet slots = new BitSet(Topology.SLOTS);
        for (int slot : named) {
            if (slots.get(slot)) {
                throw new CommandException("ERR Slot " + slot + " specified multiple times");
            }
            slots.set(slot);
        }
        return slots;
    }

    private Reply flushSlots(Call call) {
        if (!node().slots().isEmpty()) {
            throw new CommandException("ERR DB must be empty to perform CLUSTER FLUSHSLOTS.");
        }
        BitSet all = new BitSet();
        all.set(0, Topology.SLOTS);
        requireStill(all);
        return ok(ClusterControl::flushSlots);
    }

    private Reply delete(BitSet slots) {
        requireStill(slots);
        return ok(control -> control.deleteSlots(slots));
    }

    /** Rejects changes to slots in an atomic slot migration, because the target would not learn of them. */
    private void requireStill(BitSet slots) {
        BitSet moving = node().moves().moves().slots();
        moving.and(slots);
        if (!moving.isEmpty()) {
            throw new CommandException("ERR slot " + moving.nextSetBit(0)
                    + " is in an atomic slot migration: wait, or cancel it with CLUSTER CANCELSLOTMIGRATIONS");
        }
    }

    private Reply setSlot(Call call) {
        if (control().topology().myself().is(NodeFlag.REPLICA)) {
            throw new CommandException("ERR Please use SETSLOT only with masters.");
        }
        int slot = SlotArguments.slot(call.arg(2));
        int count = withoutTimeout(call);
        String node = count == 5 ? call.text(4) : "";
        BitSet asked = new BitSet();
        asked.set(slot);
        requireStill(asked);
        if ((call.is(3, "migrating") || call.is(3, "node"))
                && !node.equals(control().topology().myself().id())) {
            Exports.requireNoIndexes(
                    control().topology(), CommittableBatch.of(call.batch()).context());
        }
        if (count == 4 && call.is(3, "stable")) {
            return ok(control -> control.stabilize(slot));
        } else if (count == 5 && call.is(3, "migrating")) {
            return migrate(call, slot, node);
        } else if (count == 5 && call.is(3, "importing")) {
            return ok(control -> control.importFrom(slot, node));
        } else if (count == 5 && call.is(3, "node")) {
            return ok(control -> control.assign(slot, node));
        }
        throw new CommandException(SET_SLOT);
    }

    /**
     * Marks the slot as migrating, after which no key is created in it on this node. A command that started earlier,
     * such as a long-running script, could still create one that the migration would miss, so this waits for such
     * commands. If the wait times out, the slot stays migrating, because clients have already been redirected to create
     * keys on the target.
     */
    private Reply migrate(Call call, int slot, String node) {
        if (CommittableBatch.of(call.batch()).isOpen()) {
            call.batch().needs().requireExclusive(); // Inside a transaction, other batches may be waiting for this one.
            return ok(control -> control.migrate(slot, node));
        }
        control().migrate(slot, node);
        long busyMillis = node().configuration().number(Directives.LUA_LIMIT);
        if (!CommittableBatch.of(call.batch()).context().awaitBatches(Math.max(MIN_AWAITED_MILLIS, busyMillis))) {
            throw new CommandException(BUSY);
        }
        return Reply.OK;
    }

    /**
     * Validates the TIMEOUT option and returns the argument count without it. Valkey uses it to wait for its replicas;
     * here they learn of the change on the cluster bus, so it is ignored.
     */
    private static int withoutTimeout(Call call) {
        int at = call.is(3, "stable") ? 4 : 5;
        if (at >= call.count() || !call.is(at, "timeout")) {
            return call.count();
        }
        if (at + 1 == call.count()) {
            throw new CommandException("ERR Missing timeout value");
        }
        long millis = Numbers.parseLongOr(call.arg(at + 1), Long.MIN_VALUE);
        if (millis < 0) {
            throw new CommandException(
                    "ERR timeout is " + (millis == Long.MIN_VALUE ? "not an integer or out of range" : "negative"));
        }
        return call.count() - 2;
    }

    private Reply trimSlots(Call call) {
        Topology topology = control().topology();
        BitSet slots = SlotRemoval.trimmed(call);
        slots.stream()
                .filter(slot -> topology.isMyself(topology.owner(slot)))
                .findFirst()
                .ifPresent(slot -> {
                    throw new CommandException("ERR the slot " + slot + " is served by this node");
                });
        return SlotRemoval.delete(call, slots);
    }

    // ---- nodes

    private Reply replicate(Call call) {
        node();
        if (call.count() == 4 && call.is(2, "no") && call.is(3, "one")) {
            return ok(ClusterControl::detach);
        }
        if (call.count() > 3) {
            throw SlotArguments.wrong(call);
        }
        return ok(control -> control.replicate(call.text(2)));
    }

    /** MEET, of a cluster or of a standalone group. */
    static Reply meet(Call call, ClusterControl control) {
        if (call.count() > 5) {
            throw SlotArguments.wrong(call);
        }
        long port = Numbers.parseLongOr(call.arg(3), -1);
        if (!Numbers.isLong(call.arg(3))) {
            throw new CommandException("ERR Invalid base port specified: " + call.text(3));
        }
        if (call.count() == 5 && !Numbers.isLong(call.arg(4))) {
            throw new CommandException("ERR Invalid bus port specified: " + call.text(4));
        }
        long busPort = call.count() == 5 ? call.integer(4) : port + 10_000;
        if (!isAddress(call.text(2)) || port <= 0 || port > PORT_MAX || busPort <= 0 || busPort > PORT_MAX) {
            throw new CommandException("ERR Invalid node address specified: " + call.text(2) + ":" + call.text(3));
        }
        control.meet(call.text(2), (int) port, (int) busPort);
        return Reply.OK;
    }

    /** Returns whether the text is an IP literal without a zone, which can be announced to other nodes. */
    private static boolean isAddress(String text) {
        return (NetUtil.isValidIpV4Address(text) && !text.matches("(.*\\.)?0\\d.*")) // A leading zero could mean octal.
                || (NetUtil.isValidIpV6Address(text) && text.matches("[0-9A-Fa-f:.]*"));
    }

    private ClusterNode known(Call call) {
        ClusterNode node = control().topology().node(call.text(2));
        if (node == null) {
            throw new CommandException("ERR Unknown node " + call.text(2));
        }
        return node;
    }

    /** Returns whether the client uses TLS, and should therefore be given TLS ports. */
    private static boolean isSecure(Call call) {
        return Session.of(call).isSecure();
    }

    private Reply replicas(Call call) {
        ClusterNode node = known(call);
        if (node.is(NodeFlag.REPLICA)) {
            throw new CommandException("ERR The specified node is not a master");
        }
        return node().replies().replicas(node, isSecure(call));
    }

    private Reply failureReports(Call call) {
        return Reply.integer(control().failureReports(known(call).id()));
    }

    /** FAILOVER, of a cluster or of a standalone group. */
    static Reply failover(Call call, ClusterControl control) {
        if (call.count() > 3) {
            throw SlotArguments.wrong(call);
        }
        ClusterControl.Failover way = ClusterControl.Failover.COORDINATED;
        if (call.count() == 3) {
            if (!call.is(2, "force") && !call.is(2, "takeover")) {
                throw CommandException.syntax();
            }
            way = ClusterControl.Failover.valueOf(call.text(2).toUpperCase(Locale.ROOT));
        }
        control.failover(way);
        return Reply.OK;
    }

    private Reply reset(Call call) {
        node();
        if (call.count() > 3) {
            throw SlotArguments.wrong(call);
        }
        boolean hard = call.count() == 3 && call.is(2, "hard");
        if (call.count() == 3 && !hard && !call.is(2, "soft")) {
            throw CommandException.syntax();
        }
        return ok(control -> control.reset(hard));
    }

    private Reply bumpEpoch(Call call) {
        boolean changed = control().bumpEpoch();
        return Reply.simple(
                (changed ? "BUMPED " : "STILL ") + control().topology().myself().configEpoch());
    }

    private Reply setConfigEpoch(Call call) {
        node();
        long epoch = call.integer(2);
        if (epoch < 0) {
            throw new CommandException("ERR Invalid config epoch specified: " + epoch);
        }
        return ok(control -> control.setConfigEpoch(epoch));
    }

    private Reply help() {
        node();
        return HELP;
    }

    private static final Reply HELP = Help.reply(
            "cluster",
            "ADDSLOTS <slot> [<slot> ...]",
            "    Assign unassigned slots to this node.",
            "ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
            "    Assign ranges of unassigned slots to this node.",
            "BUMPEPOCH",
            "    Give this node the highest config epoch.",
            "CANCELSLOTMIGRATIONS",
            "    Cancel all MIGRATESLOTS migrations from this node.",
            "COUNT-FAILURE-REPORTS <node-id>",
            "    Count the nodes that currently report this one as failing.",
            "COUNTKEYSINSLOT <slot>",
            "    Read this node's key counter for a slot.",
            "DELSLOTS <slot> [<slot> ...]",
            "    Mark slots as unassigned, on this node only.",
            "DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
            "    Mark ranges of slots as unassigned, on this node only.",
            "FAILOVER [FORCE|TAKEOVER]",
            "    Promote this replica to replace its primary.",
            "FLUSHSLOT <slot> [ASYNC|SYNC]",
            "    Delete the keys of a slot.",
            "FLUSHSLOTS",
            "    Mark all slots of this node as unassigned.",
            "FORGET <node-id>",
            "    Remove a node. Send this command to all other nodes within a minute.",
            "GETKEYSINSLOT <slot> <count>",
            "    Return the names of keys in a slot on this node.",
            "GETSLOTMIGRATIONS",
            "    Return the MIGRATESLOTS migrations from and to this node, newest first.",
            "INFO",
            "    Return the cluster state and statistics.",
            "KEYSLOT <key>",
            "    Compute which slot a key name maps to.",
            "LINKS",
            "    Return the cluster bus connections.",
            "MEET <ip> <port> [<bus-port>]",
            "    Start a handshake with another node.",
            "MIGRATESLOTS SLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...] NODE <node-id> [SLOTSRANGE ...]",
            "    Start an atomic migration of slots and their keys to other nodes.",
            "MYID",
            "    Return the ID by which other nodes know this one.",
            "MYSHARDID",
            "    Return the ID that a primary shares with its replicas.",
            "NODES",
            "    Describe each known node on one line, in the format of nodes.conf.",
            "REPLICAS <node-id>",
            "    Return the replicas of a primary.",
            "REPLICATE <node-id>",
            "    Make this node a replica of another.",
            "REPLICATE NO ONE",
            "    Make this replica a primary without keys and slots.",
            "RESET [HARD|SOFT]",
            "    Forget all other nodes and slot assignments. HARD also generates a new node id.",
            "SAVECONFIG",
            "    Write nodes.conf.",
            "SET-CONFIG-EPOCH <epoch>",
            "    Give a node that knows no others yet its first config epoch.",
            "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>) [TIMEOUT <millis>]",
            "    Set the owner or the migration state of a slot.",
            "SHARDS",
            "    Return primaries with their slots and replicas.",
            "SLOT-STATS (SLOTSRANGE <start slot> <end slot>|ORDERBY KEY-COUNT [LIMIT <limit>] [ASC|DESC])",
            "    Return the number of keys in each slot of this shard.",
            "SLOTS",
            "    Return the slot ranges and the nodes that serve them.");
}
