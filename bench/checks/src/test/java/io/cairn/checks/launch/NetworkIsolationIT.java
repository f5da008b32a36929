package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspects the settings that keep tests on this machine. It opens no connection and resolves no name. */
final class NetworkIsolationIT {
    private static final Path BIN = Path.of(System.getProperty("cairn.root"), "bin");
    private static final Map<String, String> NETWORK_SETTINGS = Map.of(
            "AWS_CONFIG_FILE", "/dev/null",
            "AWS_SHARED_CREDENTIALS_FILE", "/dev/null",
            "AWS_EC2_METADATA_DISABLED", "true",
            "AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:0",
            "AWS_REGION", "us-east-1",
            "AWS_ENDPOINT_URL", "http://127.0.0.1:0",
            "RES_OPTIONS", "attempts:0");

    @Test
    void thisJvmIsIsolated() throws IOException {
        assertIsolated(System.getenv());
        assertEquals(
                List.of("127.0.0.1 localhost"), Files.readAllLines(Path.of(System.getProperty("jdk.net.hosts.file"))));
    }

    @Test
    void childProcessesAreIsolated(@TempDir Path directory) throws IOException {
        assertTrue(JavaCommand.withoutArchive(List.of(), "Main", List.of()).contains(hostsOption()));
        try (Shell shell = new Shell(directory)) {
            assertIsolated(parse(shell.run("env -0")));
        }
    }

    @Test
    void inheritedSettingsAreRemoved(@TempDir Path directory) throws IOException {
        Path java = Files.writeString(directory.resolve("java"), "#!/bin/sh\nexec env -0 \"ARGUMENTS=$*\"\n");
        assertTrue(java.toFile().setExecutable(true));
        ProcessBuilder builder = new ProcessBuilder(BIN.resolve("java-isolated").toString(), "Main");
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("CAIRN_TEST_JAVA", java.toString());
        for (String name : List.of(
                "AWS_PROFILE",
                "AWS_ACCESS_KEY_ID",
                "AWS_CONFIG_FILE",
                "AWS_EC2_METADATA_DISABLED",
                "AWS_ENDPOINT_URL_STS",
                "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                "RCLONE_S3_ENV_AUTH",
                "RES_OPTIONS",
                "HTTPS_PROXY",
                "http_proxy")) {
            builder.environment().put(name, "inherited");
        }

        Map<String, String> environment =
                parse(new String(builder.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8));

        assertIsolated(environment);
        assertEquals(hostsOption() + " Main", environment.get("ARGUMENTS"));
    }

    private static void assertIsolated(Map<String, String> environment) throws IOException {
        Map<String, String> settings = new HashMap<>(environment);
        settings.keySet().removeIf(name -> !name.matches("AWS_.*|RCLONE_.*|RES_OPTIONS|(?i).*_proxy"));
        // The names come first, so that a failure does not print credentials.
        assertEquals(NETWORK_SETTINGS.keySet(), settings.keySet());
        assertEquals(NETWORK_SETTINGS, settings);
        String launcherOptions = environment.get("CAIRN_JAVA_OPTS");
        assertTrue(launcherOptions.contains(hostsOption()), launcherOptions);
    }

    private static String hostsOption() throws IOException {
        return "-Djdk.net.hosts.file=" + BIN.resolve(".hosts").toRealPath();
    }

    private static Map<String, String> parse(String variables) {
        return List.of(variables.split("\0")).stream()
                .map(variable -> variable.split("=", 2))
                .collect(Collectors.toMap(variable -> variable[0], variable -> variable[1]));
    }
}
