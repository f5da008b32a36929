package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.SettingsDocument.SHARING;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.cluster.settings.SettingsEditor.Role;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the {@link SharedSettings} as the node's {@link SharedDocument}.
 *
 * <p>A primary applies a change, stores it, and holds the reply until the next byte of its WAL is committed. If it cannot
 * store or commit, it keeps the change, which may be the remedy, and replies at once: with an error if a user has changed,
 * because a revocation could be undone. It reports the {@link #obstacle} until the change has been replicated. A replica refuses to change a shared user. A directive that is set there lasts until the node
 * restarts or leads, or until the primary changes it.
 *
 * <p>Every member accepts a document, and shares from then on. One that follows a primary without receiving any records
 * that its group does not share. While a node does not share, a {@link DetachedSettings} runs its commands.
 *
 * <p>The monitor is held during syncs, so event loops and the bus thread never take it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SettingsReplication implements SettingsOwner, SharedDocument {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsReplication.class);
    private static final long RETRY_MILLIS = 500;
    private static final String NO_QUORUM = "NOREPLICAS The change of users is in effect on this node, but has not"
            + " reached a quorum, so a failover can undo it. Repeat the command when the group accepts writes";

    final SharedSettings settings;

    private final Engine engine;
    private final Replication replication;
    private final CommittedOffset committed;
    private final SharingMembers members;
    private final SettingsEditor editor;
    private final DetachedSettings detached;
    private final Consumer<List<String>> received;
    private final PeriodicTask retries;
    private final Set<Setting> unshared = new TreeSet<>(); // the directives that were set while this node was a replica
    private final Set<Setting> deferred = new ConcurrentSkipListSet<>(); // changed while this node is a candidate
    private volatile boolean isTooLarge; // whether the changes that have had to wait do not fit
    private long oversizedRevision = -1; // at which the users did not fit into a complete document
    private boolean wereMembersUpgraded; // at that time
    private volatile long unconfirmedOffset; // whose commit confirms the last change, or 0
    private volatile boolean cannotStore;

    /**
     * Registers with replication, which must not have started.
     *
     * @param received is called after each document from the primary, with the users that have lost a way to log in
     */
    public SettingsReplication(
            SharedSettings settings,
            Engine engine,
            Replication replication,
            SharingMembers members,
            Consumer<List<String>> received) {
        this.received = received;
        this.settings = settings;
        this.engine = engine;
        this.replication = replication;
        this.committed = engine.context().committed();
        this.members = members;
        if (!members.hasJoined()) {
            settings.detach();
        } else if (settings.isSharing()) {
            settings.share(true);
        } else {
            settings.turnOff(settings.document().entry(SHARING).revision());
        }
        detached = new DetachedSettings(settings);
        editor = new SettingsEditor(settings, members::acceptLargeSettings);
        retries = engine.context().scheduler().task("group-settings", RETRY_MILLIS, this::retry);
        replication.feeds().messages().share(this);
        engine.janitor().scrubber().include(SettingsFile.NAME, this::scrub);
    }

    /** Reports the files that differ, and starts to share the changes that have had to wait. */
    public synchronized void start() {
        forgetIfDetached();
        settings.logDifferences();
        retries.start();
    }

    /** Makes a new primary return to the shared values without delay. It does not block. */
    public void primaryChanged() {
        retries.wake();
    }

    /** Stops the background work. */
    public void close() {
        retries.stop();
        retries.join();
        compact();
    }

    private synchronized void compact() {
        try {
            settings.compact();
        } catch (IOException e) {
            LOG.warn("cannot compact the shared settings, which a downgrade requires reason=\"{}\"", e.toString());
        }
    }

    // ---- commands

    @Override
    public SharedSettings settings() {
        return settings;
    }

    @Override
    public void checkUser(String name, Supplier<@Nullable String> rules) {
        editor.checkUser(Setting.user(name), rules, role(leadingEpoch()));
    }

    @Override
    public void checkPassword(String password) {
        editor.checkPassword(password, role(leadingEpoch()));
    }

    @Override
    public void change(Session client, List<Setting> named, Runnable work) {
        if (named.contains(SHARING) && members.hasJoined()) {
            if (named.size() > 1) {
                throw new CommandException("ERR " + SHARING.name() + " must be set by a command of its own");
            }
            changeSharing(client, work);
        } else if (editor.affectedBy(named).isEmpty()) {
            work.run(); // without the monitor, so that a hung disk does not block min-replicas-to-ack
        } else {
            boolean changesUsers = editor.affectedBy(named).stream()
                    .anyMatch(setting -> setting.isUser() && settings.live.isShareable(setting));
            run(client, changesUsers, () -> detached.change(client, named, work), role -> {
                List<Setting> affected = editor.affectedBy(named);
                editor.change(affected, work, role);
                return affected;
            });
        }
    }

    private synchronized void changeSharing(Session client, Runnable work) {
        retry();
        Epoch epoch = requireLeading("change " + SHARING.name());
        work.run();
        if (!settings.configuration.isYes(GroupDirectives.SHARE_SETTINGS)) {
            settings.turnOff(settings.document().nextRevision());
            forgetIfDetached();
        } else if (!settings.isSharing()) {
            try {
                editor.turnOn();
            } catch (CommandException e) {
                settings.share(false);
                throw e;
            }
        }
        replicate(client, epoch);
    }

    @Override
    public void loadUsers(Session client, Runnable work) {
        run(client, true, () -> detached.loadUsers(client, work), editor::loadUsers);
    }

    /** Only ACL SAVE waits for the other members, because they do not repeat a CONFIG REWRITE. */
    @Override
    public synchronized void save(Session client, boolean savesUsers, Runnable work) {
        if (!settings.isSharing()) {
            detached.save(client, savesUsers, work);
        } else if (savesUsers && settings.live.users().haveFile()) {
            run(client, false, work, role -> {
                editor.saveUsers(work, role);
                return List.of();
            });
        } else {
            settings.suspensions.saving(work);
        }
    }

    @Override
    public synchronized int reset(Session client, Predicate<Setting> selected, IntConsumer applied) {
        retry();
        int count;
        if (settings.isSharing()) {
            Epoch epoch = requireLeading("reset shared settings");
            count = editor.reset(selected);
            if (!replicate(client, epoch)
                    && settings.known(Setting.Kind.USER).stream().anyMatch(selected)) {
                applied.accept(count);
                throw new CommandException(NO_QUORUM);
            }
        } else {
            count = detached.reset(client, selected, changed -> {});
        }
        if (selected.test(SHARING)
                && differences().stream().anyMatch(each -> each.setting().equals(SHARING))) {
            String other = settings.isSharing() ? "no" : "yes";
            changeSharing(client, () -> settings.configuration.note(GroupDirectives.SHARE_SETTINGS, other));
            count++;
        }
        applied.accept(count);
        return count;
    }

    @Override
    public synchronized List<FileDifference> differences() {
        return detached.differences();
    }

    /** The settings are stored first, so that no crash leaves a group that has lost the decision to share. */
    @Override
    public void createGroup(Runnable work) {
        try {
            seedNewGroup();
            work.run();
        } catch (RuntimeException e) {
            undoSeeding();
            throw e;
        }
    }

    private synchronized void seedNewGroup() {
        if (settings.configuration.isYes(GroupDirectives.SHARE_SETTINGS)) {
            editor.turnOn();
        } else {
            settings.turnOff(0);
        }
        if (!store()) {
            throw new CommandException("ERR cannot store the settings of the group; see the server log");
        }
    }

    private synchronized void undoSeeding() {
        if (!members.hasJoined()) {
            settings.detach();
            forgetIfDetached();
            store();
        }
    }

    /** A command, which returns the settings that it has changed. */
    private interface Work {
        Collection<Setting> run(Role role);
    }

    /** Runs a command, or its form {@code withoutSharing}. */
    private synchronized void run(Session client, boolean changesUsers, Runnable withoutSharing, Work work) {
        if (!settings.isSharing()) {
            withoutSharing.run();
            return;
        }
        retry(); // so that the command follows the changes that have had to wait
        Epoch epoch = leadingEpoch();
        boolean isRetired = client.isClosing();
        Role role = role(epoch);
        Collection<Setting> changed = work.run(role);
        boolean isSafe;
        if (epoch != null) {
            isSafe = replicate(client, epoch);
        } else {
            deferred.addAll(changed);
            forgetIfReplica();
            if (isReplica() && isRetired) {
                client.wire().kill(); // it has sent the command to a primary, so a reply would promise too much
            }
            isSafe = role == Role.REPLICA; // there, the command has changed no shared user
        }
        if (changesUsers && !isSafe) {
            throw new CommandException(NO_QUORUM);
        }
    }

    /** Returns whether the reply waits until no failover can undo the change. */
    private boolean replicate(Session client, Epoch epoch) {
        boolean waits = false;
        if (store()) {
            unconfirmedOffset = replication.replicateDocument();
            // At the end of a handover the replicas have left for the successor, which would undo the change.
            waits = canCommit() || replication.feeds().isQuiet();
            if (waits) {
                client.dependency().add(committed.ticketAt(unconfirmedOffset), committed);
            } else {
                LOG.warn("settings were changed without a quorum, so a failover can undo the change");
            }
        }
        if (!epoch.equals(leadingEpoch()) && !epoch.equals(Epoch.NONE)) {
            client.wire().kill(); // the outcome is unknown, as for a write
        }
        return waits;
    }

    private synchronized boolean retry() {
        if (isReplica() || committed.offset() >= unconfirmedOffset) {
            unconfirmedOffset = 0;
        }
        forgetIfReplica();
        if (isUndecided() && members.hasJoined() && hasPassedHandshake()) {
            settings.turnOff(0);
            LOG.info("this node has joined a group that does not share its settings");
        }
        if (!isReplica()) {
            unshared.removeAll(deferred);
            settings.apply(unshared);
            unshared.clear();
        }
        boolean leads = leads();
        long revision = settings.document().revision();
        if (leads && settings.isSharing()) {
            isTooLarge = editor.share(deferred) != null;
            if (!isTooLarge) {
                deferred.clear();
            }
            seedIfAgreed();
        }
        boolean hasNews = leads && (cannotStore || settings.document().revision() != revision);
        if (store() && hasNews) {
            unconfirmedOffset = replication.replicateDocument();
        }
        return false;
    }

    /** A primary sends its document before it answers PSYNC. */
    private boolean hasPassedHandshake() {
        ReplicaLink link = replication.link();
        return link != null
                && EnumSet.of(LinkState.TRANSFER, LinkState.INSTALL, LinkState.CONNECTED)
                        .contains(link.state());
    }

    /** An existing group adds what its document lacks only once that changes nothing on any member. */
    private void seedIfAgreed() {
        editor.keepReplicationUser();
        if (editor.needsSeed(Setting.Kind.DIRECTIVE) && members.allShare() && members.haveEqualDirectives()) {
            editor.seed(Setting.Kind.DIRECTIVE);
        }
        if (wereMembersUpgraded != members.acceptLargeSettings()) {
            wereMembersUpgraded = !wereMembersUpgraded;
            oversizedRevision = -1;
        }
        long revision = settings.document().revision();
        if (revision != oversizedRevision
                && editor.needsSeed(Setting.Kind.USER)
                && members.allShare()
                && members.haveEqualUsers()
                && editor.seed(Setting.Kind.USER) != null) {
            oversizedRevision = revision;
        }
    }

    /** What a former primary has not shared is undone for users, and is a local change for directives. */
    private void forgetIfReplica() {
        if (isReplica() || !settings.isSharing()) {
            settings.apply(deferred.stream().filter(Setting::isUser).toList());
            deferred.stream().filter(setting -> !setting.isUser()).forEach(unshared::add);
            deferred.clear();
            isTooLarge = false;
        }
    }

    private void forgetIfDetached() {
        if (!settings.isSharing()) {
            unshared.clear();
            detached.forgetIfSaved();
        }
    }

    private boolean store() {
        try {
            settings.store();
            cannotStore = false;
        } catch (IOException e) {
            if (!cannotStore) {
                LOG.error("cannot store the shared settings, retrying reason=\"{}\"", e.toString());
            }
            cannotStore = true;
        }
        return !cannotStore;
    }

    private synchronized boolean scrub() throws IOException {
        return settings.scrub();
    }

    // ---- the role

    private boolean isUndecided() {
        return !settings.isSharing() && !settings.document().isTurnedOff();
    }

    /** Whether this node shares, or has yet to learn whether its group does. It does not block. */
    boolean isSharingOrUndecided() {
        return settings.isSharing() || isUndecided();
    }

    /**
     * Whether this node leads with a quorum. Without one it may be a former primary, whose document its successor is about to
     * replace. It does not block.
     */
    public boolean leads() {
        return leadingEpoch() != null && canCommit();
    }

    private Role role(@Nullable Epoch leading) {
        return leading != null ? Role.PRIMARY : isReplica() ? Role.REPLICA : Role.CANDIDATE;
    }

    private Epoch requireLeading(String action) {
        Epoch epoch = leadingEpoch();
        if (epoch == null) {
            throw new CommandException("ERR Only the primary of the group can " + action);
        }
        return epoch;
    }

    private boolean isReplica() {
        return replication.leader().status().phase() == Leader.Phase.STOPPED;
    }

    /** The epoch in which this node leads, which is {@link Epoch#NONE} without a quorum group, or null if it does not lead. */
    private @Nullable Epoch leadingEpoch() {
        return replication.leader().status().phase() == Leader.Phase.LEADING
                ? replication.voter().report().adopted()
                : null;
    }

    private boolean canCommit() {
        return !committed.lacksReplicas() && engine.context().writeError() == null;
    }

    /** Why this node has a change that a failover could undo, as a reason code, or null. It does not block. */
    @Nullable
    String obstacle() {
        if (cannotStore) {
            return "cannot_store";
        }
        if (isTooLarge) {
            return "too_large";
        }
        boolean isUnconfirmed = committed.isActive() && committed.offset() < unconfirmedOffset && !canCommit();
        return isUnconfirmed || !deferred.isEmpty() ? "no_quorum" : null;
    }

    // ---- replication

    @Override
    public @Nullable Version current() {
        return settings.forMembers();
    }

    @Override
    public boolean isReadableBy(String node) {
        return members.includes(node);
    }

    @Override
    public boolean isNeeded() {
        return members.hasJoined();
    }

    @Override
    public synchronized Version replace(String text, @Nullable Version previous, BooleanSupplier isFollowed)
            throws IOException {
        SettingsDocument next;
        try {
            next = SettingsText.parseNext(text, previous instanceof SettingsVersion last ? last.document() : null);
        } catch (IllegalArgumentException e) {
            throw new IOException("the primary has sent invalid settings: " + e.getMessage(), e);
        }
        if (!isFollowed.getAsBoolean()) {
            return new SettingsVersion(next); // the link logs nothing more either
        }
        forgetIfReplica();
        List<String> revoked = editor.receive(next, deferred);
        forgetIfDetached();
        received.accept(revoked);
        if (!store() && !settings.isStored()) {
            throw new IOException("cannot store the shared settings");
        }
        return new SettingsVersion(next);
    }
}
