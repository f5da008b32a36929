package io.cairn.bench.compare;

import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** A server configuration to compare. */
enum Mode {
    /** Cairn with data in RocksDB and the WAL synced every second. */
    DISK,
    /** Cairn with data in memory and the WAL synced every second. */
    MEMORY_WAL,
    /** Cairn with data in memory and no WAL. */
    MEMORY,
    /** Redis with an AOF that is synced every second and not rewritten during the run. */
    REDIS,
    /** Redis without an append-only file. */
    REDIS_MEMORY;

    /** Returns the name used on the command line and in reports. */
    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static Mode of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    boolean isCairn() {
        return this != REDIS && this != REDIS_MEMORY;
    }

    ServerProcess server(String name, Path root, Path directory) throws IOException {
        int port = ServerProcess.freePort();
        return switch (this) {
            case DISK -> ServerProcess.cairn(name, root, directory, port, "--appendfsync", "everysec");
            case MEMORY_WAL ->
                ServerProcess.cairn(
                        name, root, directory, port, "--engine", "memory", "--appendfsync", "everysec", "--save", "");
            case MEMORY ->
                ServerProcess.cairn(name, root, directory, port, "--engine", "memory", "--wal", "no", "--save", "");
            case REDIS ->
                ServerProcess.redis(
                        name,
                        directory,
                        port,
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "everysec",
                        "--auto-aof-rewrite-percentage",
                        "0",
                        "--save",
                        "");
            case REDIS_MEMORY -> ServerProcess.redis(name, directory, port, "--appendonly", "no", "--save", "");
        };
    }
}
