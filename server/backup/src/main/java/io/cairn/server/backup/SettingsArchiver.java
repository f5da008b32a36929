package io.cairn.server.backup;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.ArchivedSettings;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.storage.Cancellation;
import io.cairn.server.backup.storage.DurableFiles;
import io.cairn.server.config.PrivateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the {@link ArchivedSettings} to a destination. A server that has never had any sends nothing.
 *
 * <p>Its file in the work directory has the sequence of the last transfer, because a command cannot be asked for that.
 *
 * <p>A change is archived within about five seconds.
 *
 * <p><i>Thread-safe.</i>
 */
final class SettingsArchiver {
    /** Bounds the number of files while an application keeps changing users. */
    private static final long MIN_INTERVAL_MILLIS = 5_000;

    private final Supplier<@Nullable String> source;
    private final Destination destination;
    private final Path sequenceFile;
    private final Clock clock;
    private @Nullable String sent;
    private long notBeforeMillis = Long.MIN_VALUE;

    /** {@code source} supplies the settings, or null if there are none to archive. */
    SettingsArchiver(Supplier<@Nullable String> source, Destination destination, Path sequenceFile, Clock clock) {
        this.source = source;
        this.destination = destination;
        this.sequenceFile = sequenceFile;
        this.clock = clock;
    }

    private String text() {
        return Objects.requireNonNullElse(source.get(), ArchivedSettings.NONE);
    }

    /** Like {@link #send}, if the settings have changed. Unless it is urgent, a change may wait for a later call. */
    synchronized void sendChange(Progress known, boolean isUrgent, Cancellation cancellation) throws IOException {
        if ((isUrgent || clock.monotonicMillis() >= notBeforeMillis) && !text().equals(sent)) {
            send(Moments.ofFileName(known.history()), known.sequence(), cancellation);
        }
    }

    /**
     * Stores the current settings under a sequence of at least {@code minSequence}. If it can, it deletes the older ones
     * from {@code historySequence} on; those of earlier histories may belong to another data set.
     */
    synchronized void send(long historySequence, long minSequence, Cancellation cancellation) throws IOException {
        String text = text();
        if (!text.equals(ArchivedSettings.NONE) || Files.exists(sequenceFile)) {
            ArchivedSettings stored = destination instanceof ArchiveDestination readable
                    ? new ArchivedSettings(readable.archive())
                    : null;
            long last = stored == null ? lastSequence() : stored.sequence();
            long sequence = Math.max(Math.max(minSequence, clock.wallMillis()), last + 1);
            DurableFiles.write(sequenceFile, Long.toString(sequence));
            Path staged = sequenceFile.resolveSibling(sequenceFile.getFileName() + ".staged");
            PrivateFile.replace(staged, text.getBytes(StandardCharsets.US_ASCII));
            destination.put(staged, ArchivedSettings.name(sequence, text), cancellation);
            Files.delete(staged);
            if (stored != null) {
                stored.pruneFrom(historySequence);
            }
            notBeforeMillis = clock.monotonicMillis() + MIN_INTERVAL_MILLIS;
        }
        sent = text;
    }

    private long lastSequence() throws IOException {
        String text = Files.exists(sequenceFile) ? Files.readString(sequenceFile, StandardCharsets.ISO_8859_1) : "0";
        if (!text.matches("[0-9]{1,17}")) {
            throw new IOException("file " + sequenceFile + " is corrupt: delete it");
        }
        return Long.parseLong(text);
    }
}
