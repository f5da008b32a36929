package io.cairn.checks.kubernetes;

import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Stands in for the images: a read-only root directory with this machine's programs, the packaged jar and Valkey, in a
 * private mount namespace. Names resolve only through its hosts file.
 */
final class RootFileSystem {
    private static final String JAVA_HOME = System.getProperty("java.home");
    private static final String ENTER = """
            set -e
            root=$1 user=$2
            shift 2
            mount --bind "$root" "$root"
            while [ "$1" != -- ]; do
                mount --rbind "$1" "$root$2"
                shift 2
            done
            shift
            mount -o remount,bind,ro "$root"
            exec /usr/sbin/chroot --userspec="$user" --groups= "$root" "$@"
            """;

    private final Path root;
    private final Path names;
    private final Map<String, Path> mounts = new LinkedHashMap<>();

    RootFileSystem(Path directory) throws IOException {
        root = directory.resolve("root");
        names = Files.createDirectories(directory.resolve("names"));
        Files.createDirectories(root.resolve("etc"));
        Files.writeString(root.resolve("etc/nsswitch.conf"), "hosts: files\n");
        Files.createSymbolicLink(root.resolve("etc/hosts"), Path.of("names/hosts"));
        mounts.put("/etc/names", names);
        for (String path : List.of("/usr", "/bin", "/lib", "/lib64", "/dev", "/proc", "/sys", JAVA_HOME)) {
            if (Files.exists(Path.of(path))) {
                mounts.put(path, Path.of(path));
            }
        }
        try (DirectoryStream<Path> configurations = Files.newDirectoryStream(Path.of("/etc"), "java-*")) {
            configurations.forEach(path -> mounts.put(path.toString(), path));
        }
        String architecture = System.getProperty("os.arch").replace("amd64", "x86_64");
        mounts.put("/opt/cairn/bin", ApiServer.ROOT.resolve("bin"));
        mounts.put("/opt/cairn/lib/cairn-server.jar", ApiServer.ROOT.resolve("server/target/cairn-server.jar"));
        mounts.put("/opt/cairn/lib/" + architecture, ApiServer.ROOT.resolve("engine/target/native"));
        mounts.put(
                "/opt/valkey",
                Path.of(PeerServer.VALKEY_9_1.program())
                        .toRealPath()
                        .getParent()
                        .getParent());
    }

    /** Replaces the hosts file, also for running processes. */
    void publish(Map<String, String> addressByName) throws IOException {
        String text = addressByName.entrySet().stream()
                .map(entry -> entry.getValue() + " " + entry.getKey() + "\n")
                .collect(Collectors.joining("", "127.0.0.1 localhost\n", ""));
        Files.move(
                Files.writeString(names.resolve("new"), text), names.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Prepares a command that runs as {@code UID:GID}, with these directories mounted and only these variables. */
    ProcessBuilder enter(String user, Map<String, Path> volumes, Map<String, String> variables, List<String> command)
            throws IOException {
        List<String> words =
                new ArrayList<>(List.of("unshare", "--mount", "bash", "-c", ENTER, "-", root.toString(), user));
        Map<String, Path> all = new LinkedHashMap<>(mounts);
        all.putAll(volumes);
        for (Map.Entry<String, Path> mount : all.entrySet()) {
            Path target = root.resolve(mount.getKey().substring(1));
            Files.createDirectories(Files.isDirectory(mount.getValue()) ? target : target.getParent());
            if (!Files.exists(target)) {
                Files.createFile(target);
            }
            words.addAll(List.of(mount.getValue().toString(), mount.getKey()));
        }
        words.add("--");
        words.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(words);
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> !name.startsWith("AWS_")); // These isolate the tests.
        environment.putAll(variables);
        environment.put("AWS_EC2_METADATA_DISABLED", "true");
        environment.put("PATH", "/opt/cairn/bin:/opt/valkey/bin:/usr/bin:/bin");
        environment.put("CAIRN_JAVA_HOME", JAVA_HOME);
        environment.merge("CAIRN_JAVA_OPTS", " -XX:TieredStopAtLevel=1 -Dcairn.idle.polls=0", String::concat);
        return builder;
    }
}
