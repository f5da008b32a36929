package io.cairn.server.cluster.settings;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.server.command.CommandException;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the {@link SharedSettings} as the node's {@link SharedDocument}.
 *
 * <p>A primary applies a change, stores it, and holds the reply until the next byte of its WAL is committed. If it cannot
 * store or commit, it replies at once, because the change may be the remedy, and reports the {@link #obstacle} until the
 * change has been replicated. A change on a replica stays local.
 *
 * <p>The monitor is held during syncs, so event loops and the bus thread never take it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SettingsReplication implements SettingsOwner, SharedDocument {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsReplication.class);
    private static final long RETRY_MILLIS = 500;

    final SharedSettings settings;

    private final Engine engine;
    private final Replication replication;
    private final CommittedOffset committed;
    private final SharingMembers members;
    private final SettingsEditor editor;
    private final PeriodicTask retries;
    private final Set<Setting> deferred = new ConcurrentSkipListSet<>(); // changed while this node is a candidate
    private volatile boolean isTooLarge; // whether the changes that have had to wait do not fit
    private boolean isNewMember; // it has started outside the group, and has not been a replica in it
    private long oversizedRevision = -1; // at which the users did not fit into a complete document
    private volatile long unconfirmedOffset; // whose commit confirms the last change, or 0
    private volatile boolean cannotStore;

    /** Registers with replication, which must not have started. */
    public SettingsReplication(
            SharedSettings settings, Engine engine, Replication replication, SharingMembers members) {
        this.settings = settings;
        this.engine = engine;
        this.replication = replication;
        this.committed = engine.context().committed();
        this.members = members;
        isNewMember = !members.hasJoined();
        editor = new SettingsEditor(settings);
        retries = engine.context().scheduler().task("group-settings", RETRY_MILLIS, this::retry);
        replication.feeds().messages().share(this);
        engine.janitor().scrubber().include(SettingsFile.NAME, this::scrub);
    }

    /** Starts to share the changes that have had to wait. */
    public void start() {
        retries.start();
    }

    /** Makes a new primary share its edits without delay. It does not block. */
    public void primaryChanged() {
        retries.wake();
    }

    /** Stops the background work. */
    public void close() {
        retries.stop();
        retries.join();
    }

    // ---- commands

    @Override
    public SharedSettings settings() {
        return settings;
    }

    @Override
    public void change(Session client, List<Setting> named, Runnable work) {
        List<Setting> affected = editor.affectedBy(named);
        if (affected.isEmpty()) {
            work.run(); // without the monitor, so that a hung disk does not block min-replicas-to-ack
            return;
        }
        run(client, isPrimary -> {
            editor.change(affected, work, isPrimary);
            return affected;
        });
    }

    @Override
    public void loadUsers(Session client, Runnable work) {
        run(client, editor::loadUsers);
    }

    /** Only ACL SAVE waits for the other members, because they do not repeat a CONFIG REWRITE. */
    @Override
    public synchronized void save(Session client, boolean savesUsers, Runnable work) {
        if (savesUsers && settings.live.users().haveFile()) {
            run(client, isPrimary -> {
                editor.save(work, isPrimary);
                return List.of();
            });
        } else {
            editor.save(work, savesUsers && leadingEpoch() != null);
            store();
        }
    }

    @Override
    public synchronized int reset(Session client, Predicate<Setting> selected) {
        Epoch epoch = leadingEpoch();
        if (epoch == null) {
            throw new CommandException("ERR Only the primary of the group can reset shared settings");
        }
        int count = editor.reset(selected);
        replicate(client, epoch);
        return count;
    }

    @Override
    public synchronized List<SettingSources.Source> sources() {
        settings.readFiles();
        return new SettingSources(settings).all();
    }

    /** A command, which returns the settings that it has changed. */
    private interface Work {
        Collection<Setting> run(boolean isPrimary);
    }

    private synchronized void run(Session client, Work work) {
        retry(); // so that the command follows the changes that have had to wait
        Epoch epoch = leadingEpoch();
        boolean isRetired = client.isClosing();
        Collection<Setting> changed = work.run(epoch != null);
        if (epoch != null) {
            replicate(client, epoch);
            return;
        }
        if (!isReplica()) {
            deferred.addAll(changed);
        } else if (isRetired) {
            client.wire().kill(); // it has sent the command to a primary, so a reply would promise too much
        }
        store();
    }

    private void replicate(Session client, Epoch epoch) {
        if (store()) {
            unconfirmedOffset = replication.replicateDocument();
            // At the end of a handover the replicas have left for the successor, which would undo the change.
            if (canCommit() || replication.feeds().isQuiet()) {
                client.dependency().add(committed.ticketAt(unconfirmedOffset), committed);
            } else {
                LOG.warn("settings were changed without a quorum, so a failover can undo the change");
            }
        }
        if (!epoch.equals(leadingEpoch()) && !epoch.equals(Epoch.NONE)) {
            client.wire().kill(); // the outcome is unknown, as for a write
        }
    }

    private synchronized boolean retry() {
        if (isReplica() || committed.offset() >= unconfirmedOffset) {
            unconfirmedOffset = 0;
        }
        forgetIfReplica();
        boolean isPrimary = leadingEpoch() != null;
        // Without a quorum this may be a former primary, whose document its successor is about to replace.
        boolean leads = isPrimary && canCommit();
        long revision = settings.document().nextRevision();
        if (leads || (isPrimary && isNewMember)) {
            completeIfDue();
        }
        if (leads) {
            shareWaiting();
        }
        boolean hasNews = leads && (cannotStore || settings.document().nextRevision() != revision);
        if (store() && hasNews) {
            unconfirmedOffset = replication.replicateDocument();
        }
        return false;
    }

    private void shareWaiting() {
        Set<Setting> waiting = new TreeSet<>(deferred);
        waiting.addAll(editor.unsharedEdits());
        isTooLarge = !editor.share(waiting);
        if (!isTooLarge) {
            deferred.clear();
        }
    }

    /** A new group takes the users of its primary. An upgraded one waits until that would change nobody's access. */
    private void completeIfDue() {
        long revision = settings.document().revisions().latest();
        if (editor.isComplete() || revision == oversizedRevision || !members.isPrimary()) {
            return;
        }
        if (settings.document().isComplete() || (members.allShare() && (isNewMember || members.haveEqualUsers()))) {
            if (editor.complete()) {
                LOG.info("the shared settings now list all users");
            } else {
                if (oversizedRevision < 0) {
                    LOG.warn(
                            "only the changes of users are shared, because all of them exceed max_bytes={}",
                            MAX_LENGTH);
                }
                oversizedRevision = revision;
            }
        }
    }

    /** What a former primary has not shared is a local change, like any other on a replica. */
    private void forgetIfReplica() {
        if (isReplica()) {
            deferred.clear();
            isTooLarge = false;
            isNewMember &= !members.hasJoined(); // the group is older than this member, whose users may be outdated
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
    public @Nullable String text() {
        return settings.storedText();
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
    public synchronized void replace(String text, BooleanSupplier isFollowed) throws IOException {
        if (!isFollowed.getAsBoolean()) {
            return; // the link logs nothing more either
        }
        SettingsDocument next;
        try {
            next = SettingsText.parse(text).document();
        } catch (IllegalArgumentException e) {
            throw new IOException("the primary has sent invalid settings: " + e.getMessage(), e);
        }
        forgetIfReplica();
        editor.receive(next, deferred);
        if (!store() && !text.equals(settings.storedText())) {
            throw new IOException("cannot store the shared settings");
        }
    }
}
