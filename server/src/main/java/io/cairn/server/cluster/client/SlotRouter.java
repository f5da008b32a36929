package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.MayWrite;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.session.Session;
import io.cairn.server.session.SlotMode;
import io.cairn.server.session.Transaction;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Says whether a client's request runs on this node; if not, why, or which node has its slot. The checks come in Redis's order.
 *
 * <p>A request is asked about twice. When it is admitted, so that a client is sent elsewhere before anything else is looked at; and with its
 * keys held when it runs, since it may have waited while its slot went to another node. Only then does it count which keys of a slot that
 * moves are still here, or here already.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SlotRouter {
    private static final String CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";
    private static final String DOWN = "CLUSTERDOWN The cluster is down";
    private static final String READ_ONLY = "CLUSTERDOWN The cluster is down and only accepts read commands";
    private static final String UNSTABLE = "TRYAGAIN Multiple keys request during rehashing of slot";

    private static final String MIGRATE = "migrate";

    /** How much is asked about the keys of a slot that moves. */
    private enum Look {
        /** Nothing: that is asked when the request runs. */
        NOT,
        /** Which are here, as far as memory knows. */
        QUICK,
        /** Which are here, and they stay so until the batch ends. */
        EXACT
    }

    private final ClusterControl control;
    private final Configuration configuration;
    private final Endpoints endpoints;

    /** Requests of the cluster that {@code control} knows. */
    public SlotRouter(ClusterControl control, Configuration configuration) {
        this.control = control;
        this.configuration = configuration;
        this.endpoints = new Endpoints(configuration);
    }

    /** Why a request that has come is not for this node, as an error; null if it is. */
    public @Nullable String refusesToAdmit(
            CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean isExec) {
        session.slots().nextRequest(session.transaction().isOpen());
        boolean isQueued = session.transaction().isOpen() && !isExec;
        return refuses(batch, session, entry, args, isExec, isQueued ? Look.QUICK : Look.NOT);
    }

    /**
     * Why a request whose keys are held does not run here, as an error; null if it does.
     *
     * @throws WouldBlockException if it must be run where it may wait, to find out
     */
    public @Nullable String refusesToRun(
            CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean isExec) {
        return refuses(batch, session, entry, args, isExec, Look.EXACT);
    }

    private @Nullable String refuses(
            CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean isExec, Look look) {
        int only = entry.onlyKey();
        Topology now = control.topology();
        if (only == 0 && !isExec) {
            if (look == Look.EXACT) {
                awaitWhole(now, entry);
            }
            return null;
        }
        if (only > 0 && (only >= args.length || now.isPlain(batch.slot(args[only])))) {
            return null;
        }
        Keys keys = new Keys(batch, now, look);
        List<Transaction.Queued> requests =
                isExec ? session.transaction().queue() : List.of(new Transaction.Queued(entry, args));
        requests.forEach(each -> keys.add(each.entry(), each.args()));
        if (isExec && look == Look.EXACT) {
            requests.forEach(each -> awaitWhole(now, each.entry()));
        }
        session.slots().ofScript(keys.slot);
        session.slots().keepsSlot(keys.slot >= 0 && now.isPlain(keys.slot));
        if (keys.error != null) {
            return keys.error;
        }
        try {
            return refuses(session, entry, keys, () -> writes(batch, requests));
        } catch (WouldBlockException e) {
            if (look == Look.EXACT) {
                throw e;
            }
            return null; // whether a function writes is known when it runs
        } catch (CommandException e) {
            return e.reply();
        }
    }

    /** What empties databases or slots waits while any slot is between two nodes: the other one may have its keys. */
    private void awaitWhole(Topology now, CommandTable.Entry entry) {
        if (now.holdsAny() && entry.is(Flag.WRITE) && entry.is(Flag.EXCLUSIVE)) {
            throw new WouldBlockException((Need.Until) () -> !control.topology().holdsAny());
        }
    }

    private static boolean writes(CommandBatch batch, List<Transaction.Queued> requests) {
        return requests.stream().anyMatch(each -> writes(batch, each.entry(), each.args()));
    }

    /** As Redis sees it: a script that declares nothing may be tried on a replica. */
    private static boolean writes(CommandBatch batch, CommandTable.Entry entry, byte[][] args) {
        MayWrite calls = entry.command().mayWrite();
        if (!entry.is(Flag.RUNS_SCRIPT) || calls == null) {
            return entry.is(Flag.WRITE);
        }
        return calls.test(batch, args) == MayWrite.Answer.YES;
    }

    private @Nullable String refuses(Session session, CommandTable.Entry entry, Keys keys, BooleanSupplier writes) {
        Topology now = keys.topology;
        if (keys.slot < 0 || entry.command().name().equals("sunsubscribe")) { // allowed after the slot has moved
            return null;
        }
        boolean ofChannels = entry.is(Flag.PUBSUB);
        String down = now.state() == Topology.State.OK ? null : refusesWhenDown(ofChannels, writes);
        if (down != null) {
            return down;
        }
        if (keys.isLeaving && (keys.areSent || keys.missing > 0)) {
            rememberMoves(keys);
        }
        if (keys.isMoving() && entry.command().name().equals(MIGRATE)) {
            return null;
        }
        String leaving = now.migrating().get(keys.slot);
        if (keys.isLeaving && keys.missing > 0 && leaving != null) {
            return keys.existing > 0 ? UNSTABLE : endpoints.redirection("ASK", keys.slot, now.node(leaving), session);
        }
        if (keys.isComing && (session.slots().isAsking() || entry.is(Flag.ASKING))) {
            boolean isForClients = !entry.is(Flag.ASKING); // nodes send keys that are not here yet
            return isForClients && keys.several && keys.missing > 0 ? UNSTABLE : null;
        }
        ClusterNode owner = now.owner(keys.slot);
        boolean isHere = now.isMyself(owner)
                || (session.slots().isReadOnly() || ofChannels) && isReplicaOf(now, owner) && !writes.getAsBoolean();
        int slot = keys.slot;
        if (isHere && keys.look == Look.EXACT && now.isHeld(slot) && writes.getAsBoolean()) {
            throw new WouldBlockException((Need.Until) () -> !control.topology().isHeld(slot));
        }
        return isHere ? null : endpoints.redirection("MOVED", keys.slot, owner, session);
    }

    /**
     * Keys are about to leave, or to be new elsewhere. After a crash they would be missing here if this node did not know that their slot was on
     * its way. Nobody waits for that where a slot is empty, and no client asks for it.
     */
    private void rememberMoves(Keys keys) {
        if (keys.look == Look.NOT || control.remembersMoves()) {
            return;
        }
        if (keys.look == Look.QUICK || !keys.batch.mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE;
        }
        control.rememberMoves();
    }

    private @Nullable String refusesWhenDown(boolean ofChannels, BooleanSupplier writes) {
        if (ofChannels) {
            return configuration.isYes(ClusterDirectives.PUBSUB_WHEN_DOWN) ? null : DOWN;
        }
        if (!configuration.isYes(ClusterDirectives.READS_WHEN_DOWN)) {
            return DOWN;
        }
        return writes.getAsBoolean() ? READ_ONLY : null;
    }

    private static boolean isReplicaOf(Topology now, @Nullable ClusterNode owner) {
        return owner != null
                && now.myself().is(NodeFlag.REPLICA)
                && owner.id().equals(now.myself().primaryId());
    }

    // ---- scripts

    /**
     * Why a command of a script does not run here, as an error; null if it does. A slot that begins to leave meanwhile is the script's
     * until that ends, since the command that has the slot leave waits for it ({@link ClusterCommands}).
     *
     * @param mayCross whether the script may use keys of several slots that are all here
     */
    public @Nullable String refusesInScript(
            CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean mayCross) {
        if (entry.onlyKey() == 0) {
            awaitWhole(control.topology(), entry);
            return null;
        }
        SlotMode script = session.slots();
        int declared = script.scriptSlot();
        boolean keeps = script.keepsSlot();
        Topology now = control.topology();
        String reason = refuses(batch, session, entry, args, false, Look.EXACT);
        int used = entry.onlyKey() > 0 && entry.onlyKey() < args.length
                ? batch.slot(args[entry.onlyKey()])
                : script.scriptSlot();
        script.ofScript(declared < 0 ? used : declared);
        script.keepsSlot(declared < 0 ? used >= 0 && now.isPlain(used) : keeps);
        boolean isKept = declared >= 0 && keeps && used == declared && !CROSS_SLOT.equals(reason);
        if (reason != null && !isKept) {
            return switch (reason) {
                case READ_ONLY ->
                    "ERR Script attempted to execute a write command while the cluster is down and readonly";
                case DOWN -> "ERR Script attempted to execute a command while the cluster is down";
                default -> "ERR Script attempted to access a non local key in a cluster node";
            };
        }
        return mayCross || declared < 0 || used < 0 || used == declared
                ? null
                : "ERR Script attempted to access keys that do not hash to the same slot";
    }

    // ---- clients that have waited

    /**
     * Why a client that waits for a key waits in vain by now, as an error; null if it does not.
     *
     * @param isGone whether the key was here, and may be where its slot is going
     */
    public @Nullable String refusesToWait(Session session, byte[] key, boolean isGone) {
        Topology now = control.topology();
        int slot = KeySlot.of(key);
        if (now.state() != Topology.State.OK) {
            return DOWN;
        }
        ClusterNode owner = now.owner(slot);
        String leaving = now.migrating().get(slot);
        if (isGone && leaving != null) {
            return endpoints.redirection("ASK", slot, now.node(leaving), session);
        }
        boolean isHere = now.isMyself(owner)
                || now.importing().containsKey(slot)
                || session.slots().isReadOnly() && isReplicaOf(now, owner);
        return isHere ? null : endpoints.redirection("MOVED", slot, owner, session);
    }

    /** Whether this node, or its primary, has the slot of a shard channel. */
    public boolean hasChannel(byte[] name) {
        Topology now = control.topology();
        ClusterNode owner = now.owner(KeySlot.of(name));
        return now.isMyself(owner) || isReplicaOf(now, owner);
    }

    /** The keys of a request, and what is known of their slot. */
    private static final class Keys {
        private final CommandBatch batch;
        private final Topology topology;
        private final Look look;
        private byte[] first = new byte[0];
        private int slot = -1;
        private boolean isLeaving;
        private boolean isComing;
        private boolean areSent; // by one of the commands
        private boolean several;
        private int missing;
        private int existing;
        private @Nullable String error;

        Keys(CommandBatch batch, Topology topology, Look look) {
            this.batch = batch;
            this.topology = topology;
            this.look = look;
        }

        boolean isMoving() {
            return isLeaving || isComing;
        }

        void add(CommandTable.Entry entry, byte[][] args) {
            Command command = entry.command();
            boolean areKeys = namesKeys(command);
            boolean isMigrate = command.name().equals(MIGRATE);
            areSent |= isMigrate;
            command.eachKey(0, args, (key, db) -> {
                if (error == null && (key.length > 0 || !isMigrate)) { // an empty one stands for those behind KEYS
                    add(key, areKeys);
                }
            });
        }

        /** Channels of a shard and the cursor of CLUSTERSCAN only have a slot. */
        private static boolean namesKeys(Command command) {
            for (KeySpec spec : command.keys()) {
                if (spec.access().contains(KeySpec.Access.NOT_KEY)) {
                    return false;
                }
            }
            return true;
        }

        private void add(byte[] key, boolean isKey) {
            int of = batch.slot(key);
            if (slot < 0) {
                slot = of;
                first = key;
                ClusterNode owner = topology.owner(of);
                if (owner == null) {
                    error = Endpoints.UNSERVED;
                    return;
                }
                isLeaving = topology.isMyself(owner) && topology.migrating().containsKey(of);
                isComing = !isLeaving && topology.importing().containsKey(of);
            } else if (of != slot) {
                error = CROSS_SLOT;
                return;
            } else {
                several |= !Arrays.equals(first, key);
            }
            if (isMoving() && isKey && look != Look.NOT) {
                count(key);
            }
        }

        private void count(byte[] key) {
            try {
                if (look == Look.EXACT) {
                    batch.wants().require(0, key);
                }
                byte[] row = batch.readStored(0, key);
                long due = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
                boolean exists = row != null && (due == MetaRow.NO_EXPIRY || due > batch.nowMillis());
                existing += exists ? 1 : 0;
                missing += exists ? 0 : 1;
            } catch (WouldBlockException e) {
                if (look == Look.EXACT) {
                    throw e;
                }
                existing++; // EXEC will tell
            }
        }
    }
}
