package io.cairn.server.cluster.settings;

import static io.cairn.server.cluster.settings.Machine.INITIAL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows each consequence of the rule for files and shared users on a simulated group. */
class FilesAndSharedUsersTest {
    @TempDir
    Path home;

    private final SimulatedGroup group = new SimulatedGroup();
    private final List<Machine> all = new ArrayList<>();
    private Machine first;
    private Machine second;

    @BeforeEach
    void create() throws IOException {
        for (int i = 0; i < 3; i++) {
            all.add(new Machine(home.resolve("node" + i), true).install());
            group.start(all.get(i), true);
        }
        group.createGroup();
        first = all.get(0);
        second = all.get(1);
    }

    @AfterEach
    void close() {
        group.close();
    }

    private void run(String... commands) throws IOException {
        for (String command : commands) {
            group.run(group.primary(), command);
            group.settle();
        }
    }

    private long admitting(String user, String password) {
        return all.stream()
                .filter(machine -> group.admits(machine, user, password))
                .count();
    }

    @Test
    void aclSaveWritesTheSavedUsersOnAMemberThatWasDown() throws IOException {
        group.stop(second);
        run("ACL DELUSER former", "ACL SAVE", "ACL SETUSER unsaved on >secret");
        group.start(second, true);
        group.handOver(second);
        assertEquals(first.userText(), second.userText());
        run("ACL LOAD");
        assertEquals(0, admitting("former", INITIAL) + admitting("unsaved", "secret"));
    }

    @Test
    void aFileThatCannotBeWrittenUndoesNothing() throws IOException {
        Files.createDirectory(second.home().resolve("users.acl.tmp"));
        run("ACL DELUSER former", "ACL SAVE");
        group.handOver(second);
        second.editUser("reports", "secret");
        run("ACL LOAD");
        assertTrue(second.defines("former"));
        assertEquals(0, admitting("former", INITIAL));
        assertEquals(3, admitting("reports", "secret"));
    }

    @Test
    void aclSaveReportsAnEditOnAnotherMemberAndKeepsIt() throws IOException {
        second.editUser("former", null);
        run("ACL SAVE");
        assertFalse(second.defines("former"));
        assertEquals("former", group.conflicts(second));
        run("ACL DELUSER former");
        assertEquals("", group.conflicts(second));
    }

    @Test
    void neitherAnOmittedDefaultNorARewriteDropsASharedPassword() throws IOException {
        run("CONFIG SET requirepass fresh");
        group.handOver(second);
        run("ACL LOAD", "CONFIG REWRITE", "ACL SAVE");
        assertTrue(Files.readString(second.configFile()).contains("requirepass"));
        second.editRules("default", null);
        run("ACL LOAD");
        first.editRules("default", null);
        group.restart(first);
        assertEquals(3, admitting("default", "fresh"));
        assertEquals(0, admitting("default", INITIAL));
    }

    @Test
    void anEditedRequirepassIsSharedAfterARestart() throws IOException {
        run("CONFIG SET requirepass fresh");
        first.editDirective("requirepass", "edited");
        run("ACL LOAD");
        assertEquals(3, admitting("default", "fresh"));
        group.restart(first);
        assertEquals(3, admitting("default", "edited"));
        assertEquals(0, admitting("default", "fresh"));
    }

    @Test
    void aRestartRevivesNoPasswordThatWasLoadedAndThenRevoked() throws IOException {
        for (Machine machine : all) {
            machine.editUser("app", "loaded");
        }
        run("ACL LOAD", "ACL SETUSER app resetpass >fresh");
        group.restart(second);
        group.handOver(second);
        assertEquals(0, admitting("app", "loaded"));
        assertEquals("", group.conflicts(second));
    }

    @Test
    void aUserThatCameAndWentWhileAMemberWasDownStaysDeleted() throws IOException {
        group.stop(second);
        for (Machine machine : all) {
            machine.editUser("brief", "secret");
        }
        run("ACL LOAD", "ACL DELUSER brief", "ACL SAVE");
        group.start(second, true);
        group.handOver(second);
        assertEquals(0, admitting("brief", "secret"));
        assertEquals("brief", group.conflicts(second));
    }

    @Test
    void aclLoadRefusesOnlyAnEditThatKeepsWhatTheGroupHasChanged() throws IOException {
        first.editRules("app", "on >fresh ~* +@all -ping");
        run("ACL LOAD");
        group.handOver(second);
        for (String rules : List.of("on >initial ~other* +@all -ping", "on >newer ~* +@all")) {
            second.editRules("app", rules);
            assertTrue(group.reply(second, "ACL LOAD").contains("these users: app."));
            assertEquals(3, admitting("app", "fresh"));
        }
        second.editRules("app", "off >initial ~* +@all");
        run("ACL LOAD");
        assertEquals(0, admitting("app", "fresh"));
    }

    @Test
    void aSupersededEditIsReportedUntilItIsRevertedOrTaken() throws IOException {
        first.editUser("app", "edited");
        second.editUser("app", "edited");
        run("ACL SETUSER app resetpass >fresh");
        group.restart(second);
        assertEquals("app", group.conflicts(second));
        second.editUser("app", INITIAL);
        group.restart(second);
        assertEquals("", group.conflicts(second));
        assertEquals(3, admitting("app", "fresh"));
        run("GROUP RESET-SETTINGS USER app");
        assertEquals(3, admitting("app", "edited"));
        assertEquals("", group.conflicts(first));
    }

    @Test
    void aclLoadDoesNotGuessTheAgeOfANewNodesFile() throws IOException {
        group.stop(second);
        second.install().editUser("reports", "secret");
        group.start(second, true);
        group.createGroup();
        group.handOver(second);
        assertTrue(group.reply(second, "ACL LOAD").contains("these users: reports."));
        assertEquals(0, admitting("reports", "secret"));
    }

    @Test
    void aUserOfOneReplicaLastsUntilThePrimaryDeletesIt() throws IOException {
        group.run(second, "ACL SETUSER local on >secret");
        group.run(second, "ACL SAVE");
        run("ACL SAVE");
        group.restart(second);
        assertEquals(1, admitting("local", "secret"));
        run("ACL DELUSER local");
        group.restart(second);
        assertEquals(0, admitting("local", "secret"));
    }

    @Test
    void anEmptyFileRemovesTheUsersButNotThePassword() throws IOException {
        Files.writeString(first.userFile(), "");
        run("ACL LOAD");
        assertEquals(0, admitting("app", INITIAL) + admitting("default", "anything"));
    }

    @Test
    void aSingleServerKeepsThePasswordWithoutAReplicationUser() throws IOException {
        run("CONFIG SET requirepass fresh");
        group.stop(first);
        first.editDirective("masteruser", null);
        group.start(first, false);
        assertEquals(0, admitting("default", INITIAL));
    }

    @Test
    void anEditThatIsRevertedBeforeItsNodeLeadsIsNotShared() throws IOException {
        second.editUser("brief", "secret");
        group.restart(second);
        second.editUser("brief", null);
        group.handOver(second);
        assertEquals(0, admitting("brief", "secret"));
    }

    private void setPasswordThatTheSuccessorsFilesLack() throws IOException {
        for (Machine machine : all) {
            machine.editDirective("requirepass", null);
            group.restart(machine);
        }
        run("CONFIG SET requirepass fresh", "CONFIG REWRITE", "ACL SAVE");
        group.handOver(second);
    }

    @Test
    void aLineThatReliesOnRequirepassDoesNotOpenTheGroup() throws IOException {
        setPasswordThatTheSuccessorsFilesLack();
        second.editRules("default", "on nopass ~* &* +@all");
        assertTrue(group.reply(second, "ACL LOAD").contains("these users: default."));
        group.restart(second);
        assertEquals(0, admitting("default", "anything"));
        assertEquals("default", group.conflicts(second));
        run("ACL SETUSER default nopass", "ACL LOAD");
        assertEquals(3, admitting("default", "anything"));
    }

    @Test
    void aResetDoesNotOpenTheGroup() throws IOException {
        setPasswordThatTheSuccessorsFilesLack();
        second.editRules("default", null);
        assertTrue(group.reply(second, "GROUP RESET-SETTINGS USER default").contains("no password"));
        assertEquals(0, admitting("default", "anything"));
    }

    @Test
    void aclLoadUndoesOnlyTheRevocationsOfThisPrimary() throws IOException {
        run("ACL DELUSER former", "ACL LOAD");
        assertEquals(3, admitting("former", INITIAL));
        run("ACL DELUSER former");
        first.editUser("former", null);
        group.handOver(second);
        assertTrue(group.reply(second, "ACL LOAD").contains("these users: former."));
        second.editRules("former", "on >initial ~other* +@all");
        assertTrue(group.reply(second, "ACL LOAD").contains("these users: former."));
        second.editUser("former", null);
        run("ACL LOAD");
        assertEquals(0, admitting("former", INITIAL));
    }

    @Test
    void aSingleServerTakesAFormerlySharedReplicationUserFromItsFiles() throws IOException {
        for (Machine machine : all) {
            machine.editDirective("masteruser", "app");
            machine.editUser("app", "rotated");
            group.restart(machine);
        }
        run("ACL SAVE");
        group.stop(first);
        group.start(first, false);
        assertEquals(3, admitting("app", "rotated"));
        assertEquals(0, admitting("app", INITIAL));
    }

    @Test
    void aRequirepassThatASavedLineOverridesIsReported() throws IOException {
        run("CONFIG SET requirepass fresh", "ACL SAVE");
        second.editDirective("requirepass", "edited");
        group.restart(second);
        assertEquals("default", group.conflicts(second));
        second.editRules("default", null);
        group.restart(second);
        group.handOver(second);
        assertEquals("", group.conflicts(second));
        assertEquals(3, admitting("default", "edited"));
    }

    @Test
    void anEditInAnInvalidFileIsNotNewerThanLaterChanges() throws IOException {
        second.editUser("brief", "secret");
        second.editRules("mistyped", "onn");
        run("ACL SETUSER brief on >secret", "ACL DELUSER brief", "ACL SAVE");
        group.stop(second);
        second.editRules("mistyped", null);
        group.start(second, true);
        group.handOver(second);
        assertEquals(0, admitting("brief", "secret"));
        assertEquals("brief", group.conflicts(second));
        second.editUser("reports", "secret");
        group.restart(second);
        assertEquals(3, admitting("reports", "secret"));
    }
}
