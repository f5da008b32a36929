package io.cairn.server.cluster.settings;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.Directives;
import io.cairn.server.session.Session;
import io.cairn.server.settings.Setting;
import io.cairn.server.settings.SettingChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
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
public final class SettingsReplication implements SettingChanges, SharedDocument {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsReplication.class);
    private static final long RETRY_MILLIS = 500;

    final SharedSettings settings;

    private final Engine engine;
    private final Replication replication;
    private final CommittedOffset committed;
    private final Predicate<String> isMember;
    private final PeriodicTask retries;
    private final Set<Setting> deferred = new ConcurrentSkipListSet<>(); // changed while this node is a candidate
    private final Set<Setting> oversized = new ConcurrentSkipListSet<>();
    private volatile long unconfirmedOffset; // whose commit confirms the last change, or 0
    private volatile boolean cannotStore;

    /** Registers with replication, which must not have started. {@code isMember} tests the ID of a node. */
    public SettingsReplication(
            SharedSettings settings, Engine engine, Replication replication, Predicate<String> isMember) {
        this.settings = settings;
        this.engine = engine;
        this.replication = replication;
        this.committed = engine.context().committed();
        this.isMember = isMember;
        retries = engine.context().scheduler().task("group-settings", RETRY_MILLIS, this::retry);
        replication.feeds().messages().share(this);
        engine.janitor().scrubber().include(SettingsFile.NAME, this::scrub);
    }

    /** Starts to share the changes that have had to wait. */
    public void start() {
        retries.start();
    }

    /** Stops the background work. */
    public void close() {
        retries.stop();
        retries.join();
    }

    // ---- commands

    @Override
    public boolean waitsForDisk() {
        return true;
    }

    @Override
    public void change(Session client, List<Setting> named, Runnable work) {
        List<Setting> changed = new ArrayList<>(named);
        Setting defaultUser = Setting.user(Users.DEFAULT);
        if (named.contains(Setting.directive(Directives.REQUIREPASS.name()))
                && settings.document().entries().containsKey(defaultUser)) {
            changed.add(defaultUser); // otherwise its shared definition would bring the former password back
        }
        if (changed.stream().noneMatch(settings.live::isShareable)) {
            work.run(); // without the monitor, so that a hung disk does not block min-replicas-to-ack
            return;
        }
        run(client, () -> {
            work.run();
            changed.forEach(settings.live.rejected::remove);
            return changed;
        });
    }

    @Override
    public void loadUsers(Session client, Runnable work) {
        run(client, () -> settings.loadUsers(work));
    }

    @Override
    public synchronized void save(List<Setting.Kind> kinds, Runnable work) {
        work.run();
        kinds.forEach(settings::matchFiles);
        store();
    }

    /** Stops sharing settings, which return to their configured values on all members. Returns their number. */
    synchronized int reset(Session client, Predicate<Setting> selected) {
        Epoch epoch = leadingEpoch();
        if (epoch == null) {
            throw new CommandException("ERR Only the primary of the group can reset shared settings");
        }
        List<Setting> removed =
                settings.document().entries().keySet().stream().filter(selected).toList();
        if (!removed.isEmpty()) {
            settings.adopt(settings.document().without(removed), Set.of());
            LOG.info("shared settings were reset count={}", removed.size());
        }
        replicate(client, epoch);
        return removed.size();
    }

    private synchronized void run(Session client, Supplier<Collection<Setting>> work) {
        Epoch epoch = leadingEpoch();
        boolean isRetired = client.isClosing();
        Collection<Setting> changed = work.get();
        if (epoch != null) {
            share(changed);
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

    private void share(Collection<Setting> changed) {
        List<Setting> shareable =
                changed.stream().filter(settings.live::isShareable).toList();
        if (shareable.isEmpty() || settings.share(shareable)) {
            shareable.forEach(oversized::remove);
        } else {
            LOG.warn("a change stays local because the shared settings are too large max_bytes={}", MAX_LENGTH);
            oversized.addAll(shareable);
        }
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
        Set<Setting> waiting = new TreeSet<>(deferred);
        waiting.addAll(settings.edited());
        waiting.removeIf(setting -> !settings.live.isShareable(setting));
        // Without a quorum this may be a former primary, whose document its successor is about to replace.
        boolean leads = leadingEpoch() != null && canCommit();
        boolean hasNews = leads && (cannotStore || !waiting.isEmpty());
        if (leads) {
            share(waiting);
            deferred.clear();
        }
        if (store() && hasNews) {
            unconfirmedOffset = replication.replicateDocument();
        }
        return false;
    }

    /** What a former primary has not shared is a local change, like any other on a replica. */
    private void forgetIfReplica() {
        if (isReplica()) {
            deferred.clear();
            oversized.clear();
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
        if (!oversized.isEmpty()) {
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
        return isMember.test(node);
    }

    @Override
    public synchronized void replace(String text, BooleanSupplier isFollowed) throws IOException {
        if (!isFollowed.getAsBoolean()) {
            return; // the link logs nothing more either
        }
        SettingsDocument next;
        try {
            next = SettingsDocument.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IOException("the primary has sent invalid settings: " + e.getMessage(), e);
        }
        forgetIfReplica();
        settings.adopt(next, deferred);
        if (!store() && !text.equals(settings.storedText())) {
            throw new IOException("cannot store the shared settings");
        }
    }
}
