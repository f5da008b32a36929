package io.cairn.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.backup.storage.Checksums;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Restores the shared users and directives from the archive of a group with one member. */
class SettingsBackupIT {
    @TempDir
    Path home;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Path file;
    private Path archive;

    @BeforeEach
    void writeFile() throws IOException {
        file = Files.writeString(home.resolve("cairn.conf"), "user former on >one\n");
        archive = home.resolve("archive");
    }

    private Node member(String... archiving) throws IOException {
        Node node = testbed.add(Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, Presets.patient(0, archiving)))
                .withFile(file)
                .start();
        node.text("GROUP", "CREATE");
        node.awaitReply("group_settings_format:2", "INFO", "cluster");
        node.awaitReply("OK", "SET", "key", "kept");
        node.server().scheduler().runRound("backup-watch");
        Await.await("the base backup", () -> node.ask("BACKUP", "FLUSH").matches("\\d+"));
        node.text("FLUSHALL");
        node.text("ACL", "DELUSER", "former");
        node.text("ACL", "SETUSER", "app", "on", ">two");
        node.text("CONFIG", "SET", "slowlog-max-len", 7);
        node.text("BACKUP", "FLUSH");
        return node;
    }

    private Node restore(String... options) throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).withFile(file);
        CommandRun.of(Stream.concat(Stream.of("backup", "restore", archive, node.directory()), Stream.of(options))
                        .toArray())
                .exited(0);
        return node;
    }

    private static boolean hasSettings(Node node) {
        return Files.exists(node.directory().resolve("group-settings"));
    }

    private Path onlyArchivedFile() throws IOException {
        try (Stream<Path> files = Files.list(archive.resolve("settings"))) {
            List<Path> all = files.toList();
            assertEquals(1, all.size());
            return all.get(0);
        }
    }

    @Test
    void anEncryptedArchiveHidesTheUsersAndStatusNamesAMemberWithoutAKey() throws IOException {
        Path key = home.resolve("key");
        CommandRun.of("backup", "key", key).exited(0);
        Node member = member("--archive-dir", archive.toString(), "--archive-key-file", key.toString());
        Node restored = restore("--archive-key-file", key.toString());
        String settings = Files.readString(restored.directory().resolve("group-settings"));
        assertTrue(settings.contains("app"), settings);
        assertFalse(onlyArchivedFile().toString().contains(Checksums.of(settings)));
        assertFalse(Files.readString(onlyArchivedFile(), StandardCharsets.ISO_8859_1)
                .contains("slowlog"));

        Node plain = testbed.add(
                        Program.IN_PROCESS,
                        Presets.group(
                                Presets.NEVER_MILLIS,
                                Presets.patient(
                                        0,
                                        "--archive-dir",
                                        home.resolve("plain").toString())))
                .start();
        member.text("GROUP", "MEET", "127.0.0.1", plain.port(), plain.busPort());
        Await.awaitText(
                plain.port() + " does not encrypt its archive",
                () -> CommandRun.of("status", "-p", member.port()).out());
    }

    @Test
    void anUnencryptedArchiveHasNoHashButRestoresThePasswords() throws IOException {
        member("--archive-dir", archive.toString(), "--masterauth", "replication");
        assertFalse(Files.readString(onlyArchivedFile()).contains(Checksums.of("two")));
        Node replica = restore("--as-replica").start();
        replica.awaitReply("code=passwords_sealed", "INFO", "health");
        assertTrue(replica.reply("AUTH", "app", "two").contains("WRONGPASS"));
        replica.stop();
        assertEquals("OK", replica.start("--masterauth", "replication").reply("AUTH", "app", "two"));
        assertTrue(replica.reply("AUTH", "former", "one").contains("WRONGPASS"));
    }

    @Test
    void anEarlierTargetHasTheNewestUsersUntilTheyAreSaved() throws Exception {
        Node member = member("--archive-dir", archive.toString());
        Node restored = restore("--before", "FLUSHALL");
        String check = CommandRun.of(
                        "config", "check", file, "--", "--bind", "127.0.0.1", "--dir", restored.directory())
                .exited(0)
                .out();
        assertTrue(check.contains(file + ":1: warning: user former comes from group-settings"), check);
        assertEquals("kept", restored.start().text("GET", "key"));
        assertEquals("[app, default]", restored.text("ACL", "USERS"));
        assertEquals(
                "[[directive, slowlog-max-len, different, CONFIG REWRITE], [user, app, only_in_group, CONFIG REWRITE],"
                        + " [user, former, only_in_files, CONFIG REWRITE]]",
                restored.text("GROUP", "SOURCES"));
        restored.text("ACL", "DELUSER", "app");
        restored.stop();
        Files.writeString(file, "user former on >one +get\n");
        assertEquals("[default]", restored.start().text("ACL", "USERS"));
        String status = CommandRun.of("status", "-p", restored.port()).out();
        assertTrue(status.contains("define the user former, which the former group does not have"), status);
        restored.text("CONFIG", "REWRITE");
        assertFalse(hasSettings(restored));
        assertTrue(Files.readString(file).contains("slowlog-max-len 7"));

        Files.writeString(onlyArchivedFile(), "user", StandardOpenOption.APPEND);
        assertTrue(
                CommandRun.of("backup", "verify", archive).exited(1).messages().contains("settings/"));
        assertTrue(CommandRun.of("backup", "restore", archive, home.resolve("refused"))
                .exited(1)
                .messages()
                .contains("--no-settings"));
        assertFalse(hasSettings(restore("--no-settings")));

        member.text("CONFIG", "SET", "backup-settings", "no");
        member.text("BACKUP", "FLUSH");
        assertEquals("none\n", Files.readString(onlyArchivedFile()));
        assertFalse(hasSettings(restore()));
    }

    @Test
    @Tag("full")
    void aCommandArchivesThemAndAServerWithoutAnySupersedesThem() throws Exception {
        String[] archiving = {"--archive-command", "install -D %p " + archive + "/%f"};
        member(archiving).stop();
        CommandRun.of("backup", "prune", archive, "--keep", 1).exited(0);
        onlyArchivedFile();
        assertEquals("[app, default]", restore().start().text("ACL", "USERS"));
        assertTrue(hasSettings(restore("--as-replica")));

        Node successor = restore("--no-settings").start(archiving);
        Await.await("the base backup", () -> successor.ask("BACKUP", "FLUSH").matches("\\d+"));
        assertFalse(hasSettings(restore()));
    }
}
