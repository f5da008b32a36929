package io.cairn.server.cluster.tool;

import io.cairn.server.tool.ServerSession;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A node of the trial cluster. Its directory is named after its port. */
record Node(Path directory, int port) {
    static final String HOST = "127.0.0.1";

    /** The distance between a node's port and its cluster bus port. */
    static final int BUS_OFFSET = 10_000;

    private static final long REPLY_MILLIS = 60_000;

    static Node in(Path cluster, int port) {
        return new Node(cluster.resolve(Integer.toString(port)), port);
    }

    int busPort() {
        return port + BUS_OFFSET;
    }

    Path log() {
        return directory.resolve("log");
    }

    /** Whether both ports can be bound. No connection is made, so another program on them is not disturbed. */
    boolean hasFreePorts() {
        return isFree(port) && isFree(busPort());
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Creates the directory and the configuration file. */
    void configure() throws IOException {
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("cairn.conf"),
                String.join(
                        "\n",
                        "port " + port,
                        "bind " + HOST,
                        "dir \"" + directory + "\"",
                        "pidfile \"" + directory.resolve("pid") + "\"",
                        "cluster-enabled yes",
                        "cluster-port " + busPort(),
                        "cluster-node-timeout 5000",
                        "memory-budget 384mb",
                        "io-threads 1",
                        "disk-threads 2",
                        ""));
    }

    /** Starts the server. It is ready when {@link #server} finds it. It ignores SIGINT, because Ctrl-C reaches all
     * processes of the terminal and would abort the clean shutdown that the supervisor requests. */
    Process start(Path launcher) throws IOException {
        Files.deleteIfExists(directory.resolve("pid"));
        return new ProcessBuilder(
                        "bash",
                        "-c",
                        "trap '' INT; exec \"$0\" \"$@\"",
                        launcher.toString(),
                        directory.resolve("cairn.conf").toString())
                .redirectInput(new File("/dev/null"))
                .redirectOutput(Redirect.appendTo(log().toFile()))
                .redirectErrorStream(true)
                .start();
    }

    /** The running server. A process that has no open file in the directory has merely reused the pid. */
    Optional<ProcessHandle> server() {
        try {
            long pid = Long.parseLong(Files.readString(directory.resolve("pid")).strip());
            try (DirectoryStream<Path> open =
                    Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"), this::isOwnFile)) {
                return open.iterator().hasNext() ? ProcessHandle.of(pid) : Optional.empty();
            }
        } catch (IOException | DirectoryIteratorException | NumberFormatException e) {
            return Optional.empty(); // there is no complete pidfile, or no such process
        }
    }

    private boolean isOwnFile(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).startsWith(directory);
        } catch (IOException e) {
            return false; // it has just been closed
        }
    }

    /** Runs a command whose reply is a string. */
    String call(String... command) throws IOException {
        try (ServerSession session = ServerSession.open(HOST, port, REPLY_MILLIS)) {
            return session.call(command);
        }
    }
}
