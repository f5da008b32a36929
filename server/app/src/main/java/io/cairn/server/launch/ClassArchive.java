package io.cairn.server.launch;

import io.cairn.platform.files.LocalFiles;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server's class data sharing (CDS) archive, which halves the CPU time of a start.
 *
 * <p>A short training run creates it once per jar and Java version. An empty file records a failed attempt. An attempt
 * that was killed is repeated only once, because it may have caused the kill. The server
 * starts without an archive if another launcher is creating it, the directory is read-only, or memory is short. The JVM
 * silently ignores an unusable archive.
 *
 * <p>From Java 25 on, the archived classes are also linked, but only if no option opens modules. The archive's method
 * profiles are disabled, because code that is compiled from them is slower in the long run.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class ClassArchive {
    /** With less memory, the OOM killer would stop one of the training processes and leave the other running. */
    private static final long MIN_MEMORY_BYTES = 512 << 20;

    private static final long TRAINING_SECONDS = 60;
    private static final String RETRY = ".retry.";

    private final Path jar;
    private final Path javaCommand = Path.of(System.getProperty("java.home"), "bin", "java");
    private final int java;
    private final boolean isInstalled;
    private final Path directory;
    private final Path file;

    /** The archive is in the cache directory that systemd provides, or else next to the jar. */
    ClassArchive(Path jar, int java, @Nullable String cacheDirectory) {
        this.jar = jar;
        this.java = java;
        isInstalled = cacheDirectory != null;
        directory = cacheDirectory == null ? jar.resolveSibling("") : Path.of(cacheDirectory);
        file = directory.resolve("classes-java" + java + (isLinked() ? ".aot" : ".jsa"));
    }

    private boolean isLinked() {
        return java >= 25;
    }

    /**
     * Returns the options that use the archive, after creating it if necessary; empty if there is no archive.
     *
     * @param training the options for the training run
     */
    List<String> options(List<String> training, long memoryBytes) throws IOException, InterruptedException {
        boolean hasWork = isStale()
                || (Files.size(file) == 0
                        && Files.isWritable(directory)
                        && !leftovers().isEmpty());
        if (hasWork && memoryBytes >= MIN_MEMORY_BYTES && Files.isWritable(directory)) {
            try (FileChannel lock =
                    FileChannel.open(Path.of(file + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                if (lock.tryLock() != null) {
                    update(training);
                }
            }
        }
        if (isStale() || Files.size(file) == 0) {
            return List.of();
        }
        List<String> options = new ArrayList<>(
                isLinked()
                        ? List.of(
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:-AOTReplayTraining",
                                "-XX:AOTCache=" + file,
                                "-XX:AOTMode=auto")
                        : List.of("-XX:SharedArchiveFile=" + file, "-Xshare:auto"));
        options.add("-Xlog:cds*=off:stdout");
        if (java >= 24) {
            options.add("-Xlog:aot*=off:stdout");
        }
        return options;
    }

    private boolean isStale() throws IOException {
        if (!Files.isRegularFile(file)) {
            return true;
        }
        FileTime created = Files.getLastModifiedTime(file);
        // Files from a package have a modification time before their installation, so compare the ctime too.
        return Files.getLastModifiedTime(jar).compareTo(created) > 0
                || (isInstalled && (isChangedAfter(jar, created) || isChangedAfter(javaCommand, created)));
    }

    private static boolean isChangedAfter(Path path, FileTime time) throws IOException {
        return ((FileTime) Files.getAttribute(path, "unix:ctime")).compareTo(time) > 0;
    }

    /** The work directories of other attempts, which were killed unless another launcher holds the lock. */
    private List<Path> leftovers() throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory, file.getFileName() + ".*[0-9]")) {
            for (Path path : paths) {
                found.add(path);
            }
        }
        return found;
    }

    private void update(List<String> training) throws IOException, InterruptedException {
        boolean needsRetry = false;
        for (Path work : leftovers()) {
            needsRetry |= !String.valueOf(work.getFileName()).contains(RETRY);
            LocalFiles.deleteRecursively(work);
        }
        if (isStale() || needsRetry) {
            create(training, needsRetry ? RETRY : ".");
        }
    }

    private void create(List<String> options, String infix) throws IOException, InterruptedException {
        Files.deleteIfExists(file); // a running server may have it mapped
        Files.createFile(file);
        Path work = Files.createTempDirectory(directory, file.getFileName() + infix);
        try {
            Path output = work.resolve("archive");
            if (train(options, output, work.resolve("data")) && Files.exists(output)) {
                // A truncated archive crashes Java 17 with SIGBUS, so rename it only when it is completely on disk.
                LocalFiles.sync(output);
                Files.move(output, file, StandardCopyOption.ATOMIC_MOVE);
            }
        } finally {
            LocalFiles.deleteRecursively(work);
        }
    }

    /** Returns whether the training run finished in time. */
    private boolean train(List<String> options, Path output, Path data) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(javaCommand.toString()));
        command.addAll(options);
        command.add("-XX:+UseParallelGC"); // as in the server, because archived objects work with only one collector
        command.add((isLinked() ? "-XX:AOTCacheOutput=" : "-XX:ArchiveClassesAtExit=") + output);
        command.addAll(List.of("-cp", jar.toString(), "io.cairn.server.CdsTrainingRun", data.toString()));
        Process process = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (process.waitFor(TRAINING_SECONDS, TimeUnit.SECONDS)) {
            return true;
        }
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().waitFor();
        return false;
    }
}
