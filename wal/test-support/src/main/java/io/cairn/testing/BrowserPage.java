package io.cairn.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A page of a local server, after headless Chromium has loaded it and run its scripts.
 *
 * <p><i>Immutable.</i>
 *
 * @param html the resulting document
 * @param log Chromium's log, in which the messages of the page are marked with {@code CONSOLE}
 */
public record BrowserPage(String html, String log) {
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

    /** Loads a path from a port of 127.0.0.1. The browser's files are written to {@code directory}. */
    public static BrowserPage load(int port, String path, Path directory) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(InstalledProgram.require("chromium")));
        command.addAll(OPTIONS);
        command.add("--user-data-dir=" + directory.resolve("profile"));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--no-sandbox"); // it does not start otherwise
        }
        command.add("http://127.0.0.1:" + port + path);
        Path log = directory.resolve("errors");
        Process browser =
                new ProcessBuilder(command).redirectError(log.toFile()).start();
        String html = new String(browser.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        browser.waitFor();
        return new BrowserPage(html, Files.readString(log, StandardCharsets.ISO_8859_1));
    }
}
