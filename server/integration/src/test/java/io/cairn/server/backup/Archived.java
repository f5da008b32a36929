package io.cairn.server.backup;

import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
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
record Archived(Testbed testbed, Path path) {
    Path archive() {
        return path.resolve("archive");
    }

    /** Starts a server with an archive. */
    Node start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--archive-dir", archive().toString(), "--archive-timeout", "1"));
        all.addAll(List.of(directives));
        return startPlain("data", all.toArray(String[]::new));
    }

    /** Starts a server on a folder, without an archive. */
    Node startPlain(String data, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--repl-ping-replica-period", "3600"));
        all.addAll(List.of(directives));
        return testbed.startOn(path.resolve(data), all);
    }

    static void awaitBase(RemoteSubject client) throws IOException {
        Await.await(
                () -> "a base\n" + client.info("persistence"),
                () -> !Await.field(client.info("persistence"), "backup_last_time")
                        .equals("0"));
    }

    static void awaitArchived(RemoteSubject client) throws IOException {
        Await.await(
                () -> "all is archived\n" + client.info("persistence"),
                () -> Await.field(client.info("persistence"), "archive_lag_bytes")
                        .equals("0"));
    }
}
