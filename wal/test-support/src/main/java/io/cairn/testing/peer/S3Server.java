package io.cairn.testing.peer;

import io.cairn.testing.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An S3 server on 127.0.0.1 that checks signatures: {@code rclone serve s3}. Its objects are files, which a test can
 * read. The server caches directories, so changes must go through it. It has the bucket {@link #BUCKET}.
 *
 * <p>Starting one sets static credentials for the S3 clients of this JVM.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class S3Server implements AutoCloseable {
    public static final String BUCKET = "backups";
    public static final String ACCESS_KEY = "test-access-key";
    public static final String SECRET_KEY = "test-secret-key";

    private static final PeerProgram RCLONE = new PeerProgram("rclone");
    private static final Pattern ENDPOINT = Pattern.compile("(https?://127\\.0\\.0\\.1:\\d+)/");

    private final Path directory;
    private final Process process;
    private final String endpoint;

    /** Starts a server with its files in a directory. */
    public S3Server(Path directory) throws IOException {
        this(directory, SECRET_KEY);
    }

    /** Starts a server that expects the given secret key, with further options of rclone. */
    public S3Server(Path directory, String secretKey, String... options) throws IOException {
        System.setProperty("aws.accessKeyId", ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", SECRET_KEY);
        this.directory = directory;
        Files.createDirectories(file(""));
        Path log = directory.resolve("log");
        List<String> command = new ArrayList<>(List.of(
                RCLONE.path(),
                "serve",
                "s3",
                directory.resolve("buckets").toString(),
                "--addr=127.0.0.1:0",
                "--auth-key=" + ACCESS_KEY + "," + secretKey,
                "--config=/dev/null",
                "--cache-dir=" + directory.resolve("cache")));
        command.addAll(List.of(options));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            Await.await(
                    "the S3 server listens",
                    () -> !process.isAlive()
                            || ENDPOINT.matcher(Files.readString(log)).find());
            Matcher found = ENDPOINT.matcher(Files.readString(log));
            if (!found.find()) {
                throw new IOException("the S3 server did not start: " + Files.readString(log));
            }
            endpoint = found.group(1);
        } catch (IOException | RuntimeException | Error e) {
            process.destroyForcibly();
            throw e;
        }
    }

    /** The URL of the server. */
    public String endpoint() {
        return endpoint;
    }

    /** The URL of a key in the bucket. */
    public String url(String key) {
        return endpoint + "/" + BUCKET + "/" + key;
    }

    /** The file that holds an object of the bucket. */
    public Path file(String key) {
        return directory.resolve("buckets").resolve(BUCKET).resolve(key);
    }

    /** An {@code archive-command} that uploads to a prefix of the bucket. */
    public String uploadCommand(String prefix) throws IOException {
        return client() + " copyto --s3-no-check-bucket --no-check-dest %p :s3:" + BUCKET + "/" + prefix + "/%f";
    }

    /** Creates or replaces an object of the bucket. */
    public void put(String key, byte[] contents) throws IOException {
        Path source = Files.write(directory.resolve("upload"), contents);
        run("copyto --no-check-dest '" + source + "' :s3:" + BUCKET + "/" + key);
    }

    /** Creates another bucket. */
    public void createBucket(String name) throws IOException {
        run("mkdir :s3:" + name);
    }

    private String client() throws IOException {
        return "'" + RCLONE.path() + "' --config=/dev/null --s3-provider=Rclone --s3-endpoint=" + endpoint
                + " --s3-access-key-id=" + ACCESS_KEY + " --s3-secret-access-key=" + SECRET_KEY;
    }

    private void run(String arguments) throws IOException {
        Path log = directory.resolve("client.log");
        Process client = new ProcessBuilder("sh", "-c", client() + " " + arguments)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (client.onExit().join().exitValue() != 0) {
            throw new IOException("rclone " + arguments + " failed: " + Files.readString(log));
        }
    }

    /** Kills the server. Later requests to it are refused. */
    public void stop() {
        Processes.kill(process);
    }

    @Override
    public void close() {
        stop();
    }
}
