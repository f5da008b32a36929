package io.cairn.replication;

import io.cairn.replication.quorum.VoterState;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Keeps the state of the failover protocol in the {@link QuorumFile}, with what the next start needs to find out
 * whether the WAL has lost its tail.
 *
 * <p>Unsynced bytes are acknowledged only while the file names the running kernel, so a restart of the machine is
 * detected even if the first start after it fails.
 *
 * <p><i>Guarded by the node</i>, except for {@link #recordsBoot} and {@link #isIntact}.
 */
final class QuorumFileStore implements VoterStore {
    private final Path directory;
    private final Supplier<Wal> currentWal;
    private final Supplier<String> bootId;
    private volatile boolean recordsBoot;
    private boolean isShutDown;

    /** @param currentWal supplies the WAL, which a full resync or a rewind replaces */
    QuorumFileStore(Path directory, Supplier<Wal> currentWal, Supplier<String> bootId) {
        this.directory = directory;
        this.currentWal = currentWal;
        this.bootId = bootId;
    }

    @Override
    public void save(String node, VoterState state) throws IOException {
        Wal wal = currentWal.get();
        boolean needsBoot = needsBoot(wal);
        recordsBoot &= needsBoot; // before the sync, so that the sync covers every acknowledgement
        wal.sync();
        String stamp = QuorumFile.newStamp(directory);
        new QuorumFile(node, stamp, needsBoot ? bootId.get() : null, isShutDown ? wal.durable() : 0, state)
                .write(directory);
        recordsBoot = needsBoot;
    }

    private boolean needsBoot(Wal wal) {
        return !isShutDown && wal.policy() != SyncPolicy.ALWAYS;
    }

    @Override
    public boolean recordsBoot() {
        return recordsBoot;
    }

    @Override
    public boolean isOutdated() {
        return recordsBoot != needsBoot(currentWal.get());
    }

    @Override
    public boolean isIntact() throws IOException {
        return QuorumFile.isIntact(directory);
    }

    @Override
    public void shutDown() {
        isShutDown = true;
    }
}
