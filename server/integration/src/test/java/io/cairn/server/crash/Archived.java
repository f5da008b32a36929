package io.cairn.server.crash;

import io.cairn.server.differential.RespClient;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts servers that archive their WAL to the directory {@code archive}, for backup tests.
 *
 * <p><i>Immutable.</i>
 */
record Archived(Path path) {
    Path archive() {
        return path.resolve("archive");
    }

    /** Starts a server with an archive. */
    ServerChild start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--archive-dir", archive().toString(), "--archive-timeout", "1"));
        all.addAll(List.of(directives));
        return startPlain("data", all.toArray(String[]::new));
    }

    /** Starts a server on a folder, without an archive. */
    ServerChild startPlain(String data, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--repl-ping-replica-period", "3600"));
        all.addAll(List.of(directives));
        return ServerChild.start(path.resolve(data), path.resolve(data + ".log"), null, 0, all);
    }

    static void awaitBase(RespClient client) throws IOException {
        Await.await(
                () -> "a base\n" + client.info("persistence"),
                () -> !Await.field(client.info("persistence"), "backup_last_time")
                        .equals("0"));
    }

    static void awaitArchived(RespClient client) throws IOException {
        Await.await(
                () -> "all is archived\n" + client.info("persistence"),
                () -> Await.field(client.info("persistence"), "archive_lag_bytes")
                        .equals("0"));
    }
}
