package io.cairn.server.backup.restore;

import io.cairn.server.backup.archive.ChainLink;
import io.cairn.server.backup.archive.DataSet;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Timeline;
import io.cairn.wal.WalIdentity;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The base backup and the WAL that lead to a {@link Target}, as chosen by {@link RestorePlanner}.
 *
 * <p><i>Immutable.</i>
 *
 * @param dataSet the data set of the timeline
 * @param timeline the timeline that contains the target
 * @param base the base backup to start from
 * @param position the offset at which replay stops: the end of a command or transaction
 * @param momentMillis the time that the restored data corresponds to
 * @param notes how the target was understood, where the archive ends, and any warnings
 */
record RestorePlan(
        DataSet dataSet, Timeline timeline, Manifest base, long position, long momentMillis, List<String> notes) {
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

    /** The data set ID of the restored data. A replica gets no derived one, which its primary would not have. */
    @Nullable
    String dataSetId(boolean isReplica) {
        String recorded = timeline.dataSetId();
        return recorded != null || isReplica ? recorded : dataSet.id();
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
