package io.cairn.snapshot.rdb;

import io.cairn.snapshot.digest.KeyText;
import org.slf4j.LoggerFactory;

/**
 * Receives the metadata of an RDB stream, that is, everything except keys.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public interface RdbEvents {
    /** Ignores all events. */
    RdbEvents NONE = new RdbEvents() {};

    /** The RDB version. This is the first event. */
    default void version(int version) {}

    /** An auxiliary field, such as {@code redis-ver} or {@code repl-id}; names are ASCII in practice. */
    default void aux(String name, byte[] value) {}

    /**
     * The number of keys, and of keys with an expiry, that the writer announced for a database. This is only a hint and
     * may be wrong in a corrupt stream, so it must not size an allocation without a limit.
     */
    default void databaseSize(int db, long keys, long expires) {}

    /** The keys of a hash slot follow, so the writer is a cluster node. Cairn and Redis 7.0 write no such record. */
    default void slotRecord() {}

    /**
     * A key that ends at {@code position} was passed to the sink. {@link RdbReader#resumeAfter} can resume from there.
     */
    default void key(int db, long position) {}

    /** A key was skipped because of {@link RdbReadOptions#skipUnsupported}. Its value has {@code bytes} in the stream. */
    default void unsupported(int db, byte[] key, String type, long bytes) {
        LoggerFactory.getLogger(RdbEvents.class)
                .warn("key of an unsupported type skipped type=\"{}\" db={} key={}", type, db, KeyText.of(key));
    }

    /** Data that a module keeps outside of keys was skipped, because the module or its encoding is unknown. */
    default void unsupportedModuleData(String type, long bytes) {
        LoggerFactory.getLogger(RdbEvents.class)
                .warn("auxiliary data of an unsupported module skipped type={} bytes={}", type, bytes);
    }

    /** Whether an auxiliary field says that commands follow the snapshot, in Redis 7.0 or in earlier versions. */
    static boolean announcesCommands(String name, byte[] value) {
        return (name.equals("aof-base") || name.equals("aof-preamble")) && value.length == 1 && value[0] == '1';
    }
}
