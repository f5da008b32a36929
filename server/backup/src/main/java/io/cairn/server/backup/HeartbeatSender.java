package io.cairn.server.backup;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Heartbeat;
import io.cairn.server.backup.archive.Origin;
import io.cairn.server.backup.storage.Cancellation;
import io.cairn.server.backup.storage.IoErrors;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the {@link Heartbeat} of a history. A failure is logged, but does not fail the archiving of the WAL, because an
 * {@code archive-command} may refuse to replace a file. A restore then refuses the times that are not covered.
 *
 * <p><i>Confined to the archiver thread.</i>
 */
final class HeartbeatSender {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

    private final Destination destination;
    private final Path staged;
    private final Clock clock;
    private long statedMillis; // the wall time in the last heartbeat
    private long attemptedMillis;
    private boolean isFailing;

    HeartbeatSender(Destination destination, Path staged, Clock clock) {
        this.destination = destination;
        this.staged = staged;
        this.clock = clock;
        this.attemptedMillis = clock.monotonicMillis();
    }

    /** Whether an interval has passed, unless that is 0, or the last heartbeat is ahead of a clock that was set back. */
    boolean isDue(long intervalMillis) {
        return (intervalMillis > 0 && clock.monotonicMillis() - attemptedMillis >= intervalMillis)
                || statedMillis > clock.wallMillis();
    }

    /** Sends a heartbeat for a point, if that is known and archived. */
    void send(Progress known, Coverage.Point covered, Origin origin, Cancellation cancellation) throws IOException {
        attemptedMillis = clock.monotonicMillis();
        statedMillis = 0;
        if (covered.millis() == 0 || covered.offset() > known.position()) {
            return;
        }
        Heartbeat heartbeat = new Heartbeat(known.history(), known.end(), covered.millis(), origin);
        try {
            Files.writeString(staged, heartbeat.text(), StandardCharsets.US_ASCII);
            destination.put(staged, Archive.heartbeatName(heartbeat.history()), cancellation);
            statedMillis = heartbeat.millis();
            isFailing = false;
        } catch (Ownership.RefusedException | InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            if (!isFailing) {
                LOG.warn(
                        "could not archive a heartbeat; a restore cannot reach a time after the last write reason=\"{}\"",
                        IoErrors.reason(e));
            }
            isFailing = true;
        } finally {
            Files.deleteIfExists(staged);
        }
    }
}
