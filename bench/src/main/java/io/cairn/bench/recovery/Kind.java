package io.cairn.bench.recovery;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** The type of a server under test. */
enum Kind {
    /** Cairn in disk mode. */
    CAIRN,
    /** Redis, without its five-second delay before a diskless sync. */
    REDIS,
    /** The same with an AOF, so that it logs its writes as Cairn does. */
    AOF;

    String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Kind of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }

    ServerProcess server(Path directory, String... directives) throws IOException {
        return server("redis-server", directory, directives);
    }

    /** Prepares a server, with the given program if it is Redis. */
    ServerProcess server(String redis, Path directory, String... directives) throws IOException {
        String name = directory.getFileName().toString();
        int port = ServerProcess.freePort();
        if (this == CAIRN) {
            return ServerProcess.cairn(name, Scratch.root(), directory, port, directives);
        }
        List<String> all = new ArrayList<>(List.of("--save", "", "--repl-diskless-sync-delay", "0"));
        if (this == AOF) {
            Collections.addAll(all, "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0");
        }
        Collections.addAll(all, directives);
        return ServerProcess.peer(name, redis, directory, port, all.toArray(String[]::new));
    }

    /** The server types of a primary and its replica. */
    record Pair(Kind primary, Kind replica) {
        /** Parses a pair such as {@code cairn-redis}. */
        static Pair of(String text) {
            String[] kinds = text.split("-", -1);
            if (kinds.length != 2) {
                throw new IllegalArgumentException("'" + text + "' is not primary-replica");
            }
            return new Pair(Kind.of(kinds[0]), Kind.of(kinds[1]));
        }

        @Override
        public String toString() {
            return primary.text() + " -> " + replica.text();
        }
    }
}
