package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code BEHIND}, by which a replica remembers that it is {@linkplain CatchUp far behind}.
 *
 * <p>A power failure must not leave stale data without the file. It is therefore synced when it is created, and deleted only
 * after the WAL has been synced. A change that fails is repeated.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class BehindFile {
    private static final Logger LOG = LoggerFactory.getLogger(BehindFile.class);
    private static final long RETRY_MILLIS = 1_000;

    private final Engine engine;
    private final Path file;
    private boolean isBehind;
    private boolean hasFailed;
    private long retryAtMillis;

    BehindFile(Engine engine) {
        this.engine = engine;
        this.file = engine.options().directory().resolve("BEHIND");
    }

    /** Returns the primary's offset if the file exists. It is 0 if the file does not tell. */
    OptionalLong read() {
        isBehind = Files.exists(file);
        try {
            if (isBehind && Files.size(file) == Long.BYTES) { // release 1.2 leaves it empty
                return OptionalLong.of(ByteBuffer.wrap(Files.readAllBytes(file)).getLong());
            }
        } catch (IOException e) {
            LOG.warn("cannot read how far this replica is behind file={}", file, e);
        }
        return isBehind ? OptionalLong.of(0) : OptionalLong.empty();
    }

    /** Creates or deletes the file, unless that is done. A node without a WAL keeps no offset, and needs no file. */
    void update(boolean isFarBehind, long primaryOffset, long nowMillis) {
        boolean isDue = isBehind != isFarBehind || (hasFailed && nowMillis >= retryAtMillis);
        if (!isDue || !engine.options().log()) {
            return;
        }
        isBehind = isFarBehind;
        try {
            if (isFarBehind) {
                LocalFiles.write(
                        file,
                        ByteBuffer.allocate(Long.BYTES).putLong(primaryOffset).array());
            } else {
                engine.wal().sync();
                Files.deleteIfExists(file);
            }
            LocalFiles.sync(engine.options().directory());
            hasFailed = false;
        } catch (IOException e) {
            if (!hasFailed) {
                LOG.warn("cannot record whether this replica is far behind, retrying file={}", file, e);
            }
            hasFailed = true;
            retryAtMillis = nowMillis + RETRY_MILLIS;
        }
    }
}
