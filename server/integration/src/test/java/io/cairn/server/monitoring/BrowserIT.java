package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.BrowserPage;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status page in Chromium, where that is installed. */
final class BrowserIT {
    @TempDir
    private Path directory;

    @Test
    void drawsTheLastHourAndRunsNothingThatUsersWrote() throws Exception {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--slowlog-log-slower-than", "0");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "<img src=x onerror=\"document.title='taken over'\">", "1");
            BrowserPage loaded = BrowserPage.load(metrics, "/", directory);
            String page = loaded.html();
            String log = loaded.log();
            assertTrue(page.contains("<div id=\"charts\">"), "the script has shown the charts: " + page + log);
            assertTrue(page.contains("<strong>OK</strong> No problems detected."), page);
            assertFalse(page.contains("<title>taken over"), page);
            assertFalse(log.contains("Content Security Policy"), log);
            assertFalse(log.contains("CONSOLE"), log);
        }
    }
}
