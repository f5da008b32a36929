package io.cairn.wal;

/**
 * The result of opening a WAL.
 *
 * <p><i>Immutable.</i>
 *
 * @param created whether a new WAL was created because none existed
 * @param closedCleanly whether the WAL was closed cleanly when it was last used
 * @param sameBoot whether the machine has been running without a reboot since then
 * @param end the end of the WAL; later bytes may have been seen by other nodes and then lost, so a writer must start a
 *     new history before it appends
 * @param identity the replication ids found on disk
 */
public record RecoveryReport(
        boolean created, boolean closedCleanly, boolean sameBoot, long end, WalIdentity identity) {}
