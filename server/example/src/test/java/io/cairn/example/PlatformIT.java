package io.cairn.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link Scenarios} on a Linux without the facilities that other systems lack. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class PlatformIT {
    /** The JDK for Linux needs the mount table, and without /proc it must be told where its own libraries are. */
    private static final String HIDE = """
            set -e
            mounts=$(cat /proc/mounts)
            mount -n -t tmpfs none /sys
            mount -n -t tmpfs none /proc
            mkdir /proc/self
            printf '%s\\n' "$mounts" | tee /proc/mounts >/proc/self/mounts
            LD_LIBRARY_PATH="$0/lib" exec "$0/bin/java" "$@"
            """;

    @TempDir
    Path directory;

    @Test
    @EnabledOnOs(OS.LINUX)
    void worksWithoutProcSysAndNativeTransports() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare -m true").start().waitFor() == 0,
                "no right to create a mount namespace");
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        "unshare",
                        "-m",
                        "sh",
                        "-c",
                        HIDE,
                        System.getProperty("java.home"),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Dio.cairn.internal.io.netty.transport.noNative=true",
                        "-Djava.io.tmpdir=" + directory,
                        "-Djdk.net.hosts.file=" + System.getProperty("jdk.net.hosts.file", "/dev/null"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Scenarios.class.getName(),
                        directory.toString(),
                        "rocksdb",
                        "memory")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean hasEnded = process.waitFor(8, TimeUnit.MINUTES);
            String log = Files.readString(output);
            assertTrue(hasEnded && log.contains("passed: rocksdb") && log.contains("passed: memory"), log);
            assertEquals(0, process.exitValue(), log);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
