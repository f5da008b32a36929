package io.cairn.server.differential;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A real {@code redis-server} on a free local port, in a temporary directory, without persistence.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class Peer implements Subject {

    private final RedisProcess process;
    private final Path directory;
    private final RemoteSubject client;

    private Peer(RedisProcess process, Path directory) throws IOException {
        this.process = process;
        this.directory = directory;
        this.client = new RemoteSubject(process.port());
    }

    /** Starts Redis 8.6, the reference for behaviour, with these further options. */
    public static Peer start(String... options) throws IOException {
        return start(PeerServer.REDIS_8_6, options);
    }

    /** Starts the installed Redis 7.0, the oldest version that must interoperate through replication and files. */
    public static Peer startInstalled(String... options) throws IOException {
        return start(PeerServer.INSTALLED, options);
    }

    /** Starts a server with these further options; where it cannot be had the test is skipped. */
    public static Peer start(PeerServer server, String... options) throws IOException {
        String program = server.program();
        Path directory = Files.createTempDirectory("peer");
        List<String> all = new ArrayList<>(List.of("--appendonly", "no", "--enable-debug-command", "yes"));
        // An entry a node, so that it deletes as exactly as ours when it may delete about as much as asked for.
        all.addAll(List.of("--stream-node-max-entries", "1"));
        // A reply that would take all the memory of the machine ends the connection instead.
        all.addAll(List.of("--client-output-buffer-limit", "normal", "256mb", "0", "0"));
        all.addAll(List.of(options));
        return new Peer(RedisProcess.start(program, directory, all.toArray(String[]::new)), directory);
    }

    /** Where it listens. */
    public int port() {
        return process.port();
    }

    /** Where its files are. */
    public Path directory() {
        return directory;
    }

    /** Length of its append-only file, if it has been told to write one with a sync for each command. */
    public long appended() throws IOException {
        return Files.size(appendOnlyFile());
    }

    /** What it has appended to that file from a place on: what it propagated. */
    public byte[] appendedSince(long start) throws IOException {
        byte[] all = Files.readAllBytes(appendOnlyFile());
        return Arrays.copyOfRange(all, Math.toIntExact(start), all.length);
    }

    private Path appendOnlyFile() {
        return directory.resolve("appendonlydir").resolve("appendonly.aof.1.incr.aof");
    }

    @Override
    public Object call(byte[]... args) {
        return client.call(args);
    }

    @Override
    public void close() {
        client.close();
        try {
            process.close();
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
