package io.cairn.server.load;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups and producers of the streams that are too large for one request.
 *
 * <p>No command recreates the times of a consumer. Such a stream therefore begins as a RESTORE without entries, to which
 * XADD then adds them. An RDB file has the entries first, so the payloads are collected during the verification, and kept
 * in temporary files. If a payload would be too large, only the IDs that may need a placeholder are kept.
 */
final class StreamMetadata {
    /** With this weight, 4 MiB hold 131,072 pending entries, and a payload stays below twice the limit. */
    private static final int PART_BYTES = 16;

    /** The work of RESTORE follows the number of parts. */
    private static final int ENTRY_BYTES = 64;

    private record Name(int db, String key) {}

    private final Path directory;
    private final long maxBytes;
    private final Map<Name, Path> payloads = new HashMap<>();
    private final Map<Name, Path> references = new HashMap<>();

    /** @param maxBytes the size up to which a value is sent in one request */
    StreamMetadata(Path directory, long maxBytes) {
        this.directory = directory;
        this.maxBytes = maxBytes;
    }

    /** Returns the payload that begins a stream, or null if the stream is small, or its metadata alone is too large. */
    byte @Nullable [] payload(int db, byte[] key) throws IOException {
        Path file = payloads.get(new Name(db, ByteText.of(key)));
        return file == null ? null : Files.readAllBytes(file);
    }

    /** Announces the entries that a stream may lack, if its metadata is too large for a payload. */
    void announceMissingEntries(int db, byte[] key, EntrySink sink) throws IOException {
        Path file = references.get(new Name(db, ByteText.of(key)));
        if (file == null) {
            return;
        }
        try (DataInputStream ids = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            for (long left = Files.size(file) / (2 * Long.BYTES); left > 0; left--) {
                sink.missingEntry(db, key, new StreamId(ids.readLong(), ids.readLong()));
            }
        }
    }

    /** What a part counts toward the size of its stream. */
    static long weight(StreamPart part) {
        return ENTRY_BYTES + PayloadEncoder.textBytes(part);
    }

    /** Returns a sink that collects the metadata from the beginning, and passes everything on. */
    EntrySink collecting(EntrySink next) throws IOException {
        payloads.clear();
        references.clear();
        return new Collector(next);
    }

    private final class Collector extends FilteringSink {
        private final PayloadEncoder encoder = new PayloadEncoder();
        private final List<StreamPart> parts = new ArrayList<>();
        private @Nullable DataOutputStream ids; // It is open from the first part that exceeds a payload.
        private StreamId keptFrom = StreamId.ZERO; // No entry from this ID on is known to be deleted.
        private @Nullable Name stream;
        private long streamBytes;
        private long metadataBytes;

        Collector(EntrySink next) throws IOException {
            super(next);
        }

        @Override
        public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException {
            super.begin(db, key, expireAtMillis, type, count);
            stream = type == ValueType.STREAM ? new Name(db, ByteText.of(key)) : null;
            streamBytes = 0;
            metadataBytes = 0;
        }

        @Override
        public void part(StreamPart part) throws IOException {
            super.part(part);
            streamBytes += weight(part);
            if (part instanceof StreamPart.State state) {
                StreamId deleted = state.maxDeletedId();
                keptFrom = state.length() == 0
                        ? StreamId.LAST
                        : deleted.isBefore(state.firstId()) ? state.firstId() : deleted.next();
                // XADD needs the lowest last ID. A group may not have read more entries than were added.
                parts.add(new StreamPart.State(
                        0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, state.entriesAdded(), state.groups()));
            } else if (!(part instanceof StreamPart.Entry)) {
                metadataBytes += PART_BYTES + PayloadEncoder.textBytes(part);
                parts.add(part);
                if (metadataBytes > maxBytes) {
                    keepOnlyIds();
                }
            }
        }

        private void keepOnlyIds() throws IOException {
            if (ids == null) {
                Path file = Files.createTempFile(directory, "stream-", "");
                references.put(Objects.requireNonNull(stream), file);
                ids = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)));
            }
            for (StreamPart part : parts) {
                // XCLAIM only skips a missing entry, but XIDMPRECORD fails, so every message counts.
                StreamId id = switch (part) {
                    case StreamPart.Pending pending when pending.id().isBefore(keptFrom) -> pending.id();
                    case StreamPart.Message message -> message.id();
                    default -> null;
                };
                if (id != null) {
                    ids.writeLong(id.millis());
                    ids.writeLong(id.sequence());
                }
            }
            parts.clear();
        }

        @Override
        public void end() throws IOException {
            super.end();
            if (stream != null && streamBytes > maxBytes && metadataBytes > 0 && metadataBytes <= maxBytes) {
                payloads.put(
                        stream, Files.write(Files.createTempFile(directory, "stream-", ""), encoder.stream(parts)));
            }
            if (ids != null) {
                ids.close();
                ids = null;
            }
            stream = null;
            parts.clear();
        }
    }
}
