package io.cairn.server.backup.restore;

import io.cairn.server.backup.archive.ChainLink;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Timeline;
import io.cairn.wal.WalIdentity;
import java.util.List;
import java.util.Optional;

/**
 * The base backup and the WAL that lead to a {@link Target}, as chosen by {@link RestorePlanner}.
 *
 * <p><i>Immutable.</i>
 *
 * @param timeline the timeline that contains the target
 * @param base the base backup to start from
 * @param position the offset at which replay stops: the end of a command or transaction
 * @param momentMillis the time that the restored data corresponds to
 * @param notes how the target was understood, where the archive ends, and any warnings
 */
record RestorePlan(Timeline timeline, Manifest base, long position, long momentMillis, List<String> notes) {
    /** The WAL parts after the base backup. */
    List<LogPart> parts() {
        return timeline.partsAfter(base);
    }

    /** The number of WAL bytes to replay. */
    long logBytes() {
        return position - base.offset();
    }

    /** The replication IDs under which the position is valid. */
    WalIdentity identity() {
        return lastPart().map(LogPart::identity).orElse(base.identity());
    }

    /** Identifies the restored data, so that an interrupted restore is resumed only for the same target. */
    String id() {
        return base.name() + "\n" + position + "\n"
                + lastPart().map(LogPart::checksum).orElse(ChainLink.UNCHAINED);
    }

    private Optional<LogPart> lastPart() {
        return parts().stream()
                .filter(part -> part.from() < position && position <= part.to())
                .findFirst();
    }
}
