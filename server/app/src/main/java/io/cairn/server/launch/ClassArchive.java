package io.cairn.server.launch;

import io.cairn.platform.Switch;
import io.cairn.platform.files.LocalFiles;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The server's class data sharing archive, an AOT cache that halves the CPU time of a start.
 *
 * <p>A short training run creates it once per jar and JVM. An empty file records a failed attempt, which is repeated
 * after a day. One that was killed or too slow is also repeated by the next start, but only once, because it may have
 * caused the kill, and delays the server. The server starts without an archive if another launcher is creating one, the
 * directory is read-only, memory is short, or the JVM {@linkplain JvmOptions#suitsClassArchive would reject it}.
 *
 * <p>The file's name identifies the jar and the JVM, because Java 25 accepts the archive of another jar and then runs
 * its classes (JDK-8377932). Creating an archive deletes the obsolete ones.
 *
 * <p>The archived classes are also linked, but only if no option opens modules.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class ClassArchive {
    /** With less memory, the OOM killer would stop one of the training processes and leave the other running. */
    private static final long MIN_MEMORY_BYTES = 512 << 20;

    private static final long TRAINING_SECONDS = 60;
    private static final long RETRY_MILLIS = TimeUnit.DAYS.toMillis(1);
    private static final String RETRY = ".retry.";
    private static final String PREFIX = "classes-java";
    private static final int JAVA = Runtime.version().feature();
    private static final String LOCK = "classes-lock";

    /**
     * The archive may outlive a change of the CPU, against which the JVM does not check archived machine code
     * (JDK-8388703).
     */
    private static final List<String> WITHOUT_MACHINE_CODE =
            List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");

    private final Path jar;
    private final Path javaCommand = Path.of(System.getProperty("java.home"), "bin", "java");
    private final Path directory;
    private final String jarId;
    private final Path file;
    private final long trainingSeconds;
    private @Nullable String failure;

    /** The archive is in the cache directory that systemd provides, or else next to the jar. */
    ClassArchive(Path jar, @Nullable String cacheDirectory) throws IOException {
        this(jar, cacheDirectory, TRAINING_SECONDS);
    }

    ClassArchive(Path jar, @Nullable String cacheDirectory, long trainingSeconds) throws IOException {
        this.trainingSeconds = trainingSeconds;
        this.jar = jar;
        boolean isInstalled = cacheDirectory != null;
        directory = cacheDirectory == null ? jar.resolveSibling("") : Path.of(cacheDirectory);
        jarId = "-" + id(attributes(jar, isInstalled)) + "-";
        String jvmId = id(System.getProperty("java.vm.version") + " " + attributes(javaCommand, isInstalled));
        file = directory.resolve(PREFIX + JAVA + jarId + jvmId + ".aot");
    }

    /** The ctime reveals every replacement, but is used only under systemd, because it differs in a copy of an image. */
    private static String attributes(Path path, boolean withCtime) throws IOException {
        long ctime = withCtime ? ((FileTime) Files.getAttribute(path, "unix:ctime")).toMillis() : 0;
        return Files.size(path) + " " + Files.getLastModifiedTime(path).toMillis() + " " + ctime;
    }

    private static String id(String text) {
        CRC32 checksum = new CRC32();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(checksum.getValue());
    }

    /**
     * Returns the options that use the archive, after creating it if necessary; empty if there is no archive.
     *
     * @param training the options for the training run
     */
    List<String> options(List<String> training, long memoryBytes) throws IOException, InterruptedException {
        boolean hasWork = isMissing() || Files.size(file) == 0;
        if (hasWork && memoryBytes >= MIN_MEMORY_BYTES && Files.isWritable(directory)) {
            try (FileChannel lock =
                    FileChannel.open(directory.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                if (lock.tryLock() != null) {
                    update(training);
                }
            }
        }
        if (isMissing() || Files.size(file) == 0) {
            return List.of();
        }
        List<String> options = new ArrayList<>(WITHOUT_MACHINE_CODE);
        // Code that is compiled from the archive's method profiles is slower in the long run.
        options.addAll(List.of("-XX:-AOTReplayTraining", "-XX:AOTCache=" + file, "-XX:AOTMode=auto"));
        options.addAll(List.of("-Xlog:cds*=off:stdout", "-Xlog:aot*=off:stdout"));
        return options;
    }

    /** Why {@link #options} has tried in vain to create the archive, or null. */
    @Nullable
    String failure() {
        return failure;
    }

    private boolean isMissing() {
        return !Files.isRegularFile(file);
    }

    /** The work directories of other attempts, which were killed unless another launcher holds the lock. */
    private List<Path> leftovers() throws IOException {
        return list(file.getFileName() + ".*[0-9]");
    }

    private List<Path> list(String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory, glob)) {
            for (Path path : paths) {
                found.add(path);
            }
        }
        return found;
    }

    /** Deletes all archives and work directories, except those of this jar for other major versions of Java. */
    private void deleteObsolete() throws IOException {
        for (Path path : list(PREFIX + "*")) {
            String name = String.valueOf(path.getFileName());
            if (!name.contains(jarId) || name.startsWith(PREFIX + JAVA + jarId)) {
                LocalFiles.deleteRecursively(path); // A running server keeps its mapping of the file.
            }
        }
    }

    private void update(List<String> training) throws IOException, InterruptedException {
        boolean needsRetry = false;
        for (Path work : leftovers()) {
            needsRetry |= !String.valueOf(work.getFileName()).contains(RETRY);
            LocalFiles.deleteRecursively(work);
        }
        if (isMissing()) {
            create(training, needsRetry ? RETRY : ".");
        } else if (Files.size(file) == 0 && (needsRetry || failureAgeMillis() >= RETRY_MILLIS)) {
            create(training, RETRY);
        }
    }

    /** The file system's clock has dated the failure, so a new file tells the present time. */
    private long failureAgeMillis() throws IOException {
        Path now = Files.createTempFile(directory, PREFIX, ".now");
        try {
            return Files.getLastModifiedTime(now).toMillis()
                    - Files.getLastModifiedTime(file).toMillis();
        } finally {
            Files.delete(now);
        }
    }

    private void create(List<String> options, String infix) throws IOException, InterruptedException {
        deleteObsolete();
        Files.createFile(file);
        Path work = Files.createTempDirectory(directory, file.getFileName() + infix);
        boolean isInTime;
        try {
            Path output = work.resolve("archive");
            isInTime = train(options, output, work.resolve("data"));
            if (isInTime && Files.exists(output)) {
                // The JVM maps the archive without verifying it, so rename it only when it is completely on disk.
                LocalFiles.sync(output);
                Files.move(output, file, StandardCopyOption.ATOMIC_MOVE);
                return;
            }
        } finally {
            LocalFiles.deleteRecursively(work);
        }
        boolean repeatsNext = !isInTime && !infix.equals(RETRY);
        if (repeatsNext) {
            Files.createDirectory(work); // as if this attempt had been killed
        }
        failure = "its creation " + (isInTime ? "has failed" : "took more than " + trainingSeconds + " s") + "; "
                + (repeatsNext ? "the next start" : "the first start after a day") + " tries again";
    }

    /** Returns whether the training run finished in time. */
    private boolean train(List<String> options, Path output, Path data) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(javaCommand.toString()));
        command.addAll(options);
        command.add("-XX:+UseParallelGC"); // as in the server, because archived objects work with only one collector
        command.addAll(WITHOUT_MACHINE_CODE);
        // The server uses no method profiles, so neither they nor the slower compiler are needed.
        command.addAll(List.of("-XX:-AOTRecordTraining", "-XX:TieredStopAtLevel=1"));
        command.add("-D" + Switch.POINT_READS.property() + "=2"); // as in a store that is larger than memory
        command.add("-XX:AOTCacheOutput=" + output);
        command.addAll(List.of("-cp", jar.toString(), "io.cairn.server.CdsTrainingRun", data.toString()));
        Process process = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (process.waitFor(trainingSeconds, TimeUnit.SECONDS)) {
            return true;
        }
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().waitFor();
        return false;
    }
}
