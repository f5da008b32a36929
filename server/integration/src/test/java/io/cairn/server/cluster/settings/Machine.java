package io.cairn.server.cluster.settings;

import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.StateFile;
import io.cairn.server.backup.storage.Checksums;
import io.cairn.testing.nodes.LoginSetup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The files of one node, as an operator sees them. */
record Machine(Path home, LoginSetup setup) {
    /** The name and the password of the user with which tests administer the nodes. */
    static final String ADMIN = "admin";

    /** The password that the other users have in a new node's files. */
    static final String INITIAL = "initial";

    static final String DIRECTIVE = "slowlog-max-len";

    /** A node with shared settings and a {@code masteruser}. */
    Machine(Path home, boolean hasAclFile) {
        this(home, new LoginSetup(true, hasAclFile, true));
    }

    /** Gives the node an empty directory and the files with which the group was first set up. */
    Machine install() throws IOException {
        LocalFiles.deleteRecursively(home);
        Files.createDirectories(data());
        Files.write(configFile(), List.of("requirepass " + INITIAL, "masterauth " + INITIAL));
        if (setup.hasMasteruser()) {
            editDirective("masteruser", setup.replicationUser());
        }
        if (setup.hasAclFile()) {
            editDirective("aclfile", Files.createFile(userFile()).toString());
        }
        editUser(ADMIN, ADMIN);
        editUser("replica", INITIAL);
        editUser("app", INITIAL);
        editUser("former", INITIAL);
        return this;
    }

    /** Adds the file that release 1.3 has after {@code ACL DELUSER former}. */
    void installSettingsOfRelease13() throws IOException {
        String rules = " =on+sanitize-payload+%23" + Checksums.of(INITIAL) + "+%7E*+resetchannels+%2B%40all";
        Files.writeString(
                settingsFile(),
                StateFile.withChecksum("cairn-settings 1\nuser former 1 -" + rules + rules + " shared\n"));
    }

    Path configFile() {
        return home.resolve("cairn.conf");
    }

    Path userFile() {
        return setup.hasAclFile() ? home.resolve("users.acl") : configFile();
    }

    Path data() {
        return home.resolve("data");
    }

    Path settingsFile() {
        return data().resolve(SettingsFile.NAME);
    }

    String userText() throws IOException {
        return Files.readString(userFile());
    }

    boolean defines(String user) throws IOException {
        return userText().lines().anyMatch(line -> line.startsWith("user " + user + " "));
    }

    /** The hash of the only password of each user that has a line, other than {@link #ADMIN}. */
    Map<String, String> passwordHashes() throws IOException {
        Map<String, String> hashes = new TreeMap<>();
        Pattern.compile("(?m)^user (\\S+) .*?(?:>(\\w+)|#([0-9a-f]{64}))")
                .matcher(userText())
                .results()
                .forEach(line ->
                        hashes.put(line.group(1), line.group(2) == null ? line.group(3) : Checksums.of(line.group(2))));
        hashes.remove(ADMIN);
        return hashes;
    }

    boolean hasDirective(String value) throws IOException {
        return Files.readAllLines(configFile()).contains(DIRECTIVE + " " + value);
    }

    /** Sets the password of a user, or removes its line if that is null. */
    void editUser(String user, @Nullable String password) throws IOException {
        editRules(user, password == null ? null : "on >" + password + " ~* +@all");
    }

    void editRules(String user, @Nullable String rules) throws IOException {
        replace(userFile(), "user " + user + " ", rules);
    }

    void editDirective(String name, @Nullable String value) throws IOException {
        replace(configFile(), name + " ", value);
    }

    private static void replace(Path file, String start, @Nullable String rest) throws IOException {
        List<String> lines = new ArrayList<>(Files.readAllLines(file));
        lines.removeIf(line -> line.startsWith(start));
        if (rest != null) {
            lines.add(start + rest);
        }
        Files.write(file, lines);
    }

    @Override
    public String toString() {
        return String.valueOf(home.getFileName());
    }
}
