package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.InstalledProgram;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status page in Chromium, where that is installed. */
final class BrowserIT {
    private static final List<String> OPTIONS = List.of(
            "--headless",
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            // Chromium has a DNS client of its own.
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            "--enable-logging=stderr",
            "--virtual-time-budget=12000",
            "--dump-dom");

    @TempDir
    private Path directory;

    @Test
    void drawsTheLastHourAndRunsNothingThatUsersWrote() throws Exception {
        InstalledProgram.require("chromium");
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--slowlog-log-slower-than", "0");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "<img src=x onerror=\"document.title='taken over'\">", "1");
            List<String> command = new ArrayList<>(List.of("chromium"));
            command.addAll(OPTIONS);
            command.add("--user-data-dir=" + directory.resolve("profile"));
            if (System.getProperty("user.name").equals("root")) {
                command.add("--no-sandbox"); // it does not start otherwise
            }
            command.add("http://127.0.0.1:" + metrics + "/");
            Path errors = directory.resolve("errors");
            Process browser =
                    new ProcessBuilder(command).redirectError(errors.toFile()).start();
            String page = new String(browser.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            browser.waitFor();
            String log = Files.readString(errors, StandardCharsets.ISO_8859_1);
            assertTrue(page.contains("<div id=\"charts\">"), "the script has shown the charts: " + page + log);
            assertTrue(page.contains("<strong>OK</strong> No problems detected."), page);
            assertFalse(page.contains("<title>taken over"), page);
            assertFalse(log.contains("Content Security Policy"), log);
            assertFalse(log.contains("CONSOLE"), log);
        }
    }
}
