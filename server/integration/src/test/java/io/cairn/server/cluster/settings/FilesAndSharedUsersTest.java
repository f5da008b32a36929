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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows each consequence of the rule that only commands change a shared user on a simulated group. */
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

    private String differences(Machine machine) throws IOException {
        return group.reply(machine, "GROUP SOURCES");
    }

    @Test
    void theFilesOfThePrimarySeedAGroupAndNoLaterEditChangesIt() throws IOException {
        group.stop(second);
        second.install().editUser("reports", "secret");
        group.start(second, true);
        group.createGroup();
        second.editUser("former", null);
        second.editUser("app", "edited");
        second.editDirective("timeout", "300");
        group.restart(second);
        group.handOver(second);
        assertEquals(0, admitting("reports", "secret") + admitting("app", "edited"));
        assertEquals(2, admitting("former", INITIAL));
        assertEquals("[timeout, 0]", group.reply(second, "CONFIG GET timeout"));
        assertEquals(
                "[[directive, timeout, different, CONFIG REWRITE], [user, app, different, ACL SAVE],"
                        + " [user, former, only_in_group, ACL SAVE], [user, reports, only_in_files, ACL SAVE]]",
                differences(second));
        run("ACL LOAD", "GROUP RESET-SETTINGS DIRECTIVE timeout");
        assertEquals("[]", differences(second));
        assertEquals(6, admitting("reports", "secret") + admitting("app", "edited") + admitting("former", INITIAL));
        assertEquals("[timeout, 300]", group.reply(first, "CONFIG GET timeout"));
    }

    @Test
    void aclSaveWritesTheFileOfAMemberThatWasDownEditedOrNew() throws IOException {
        Machine third = all.get(2);
        third.editUser("brief", "secret");
        group.stop(second);
        run("ACL DELUSER former", "ACL SAVE");
        group.start(second, true);
        group.handOver(second);
        assertEquals(first.userText(), second.userText());
        assertEquals(first.userText(), third.userText());
        group.stop(third);
        group.start(third.install(), true);
        group.createGroup();
        group.handOver(third);
        run("ACL SETUSER unsaved on >secret", "ACL LOAD");
        assertEquals(0, admitting("former", INITIAL) + admitting("unsaved", "secret"));
    }

    @Test
    void aFileThatCannotBeWrittenIsReportedAndUndoesNothing() throws IOException {
        Files.createDirectory(second.home().resolve("users.acl.tmp"));
        run("ACL DELUSER former", "ACL SAVE");
        group.restart(second);
        group.handOver(second);
        assertEquals("[[user, former, only_in_files, ACL SAVE]]", differences(second));
        assertEquals(0, admitting("former", INITIAL));
    }

    @Test
    void aReplicaRefusesToChangeASharedUser() throws IOException {
        second.editUser("former", null);
        for (String command : List.of(
                "ACL SETUSER local on >secret", "ACL DELUSER app", "ACL LOAD", "CONFIG SET requirepass secret")) {
            assertTrue(group.reply(second, command).startsWith("READONLY"), command);
        }
        assertEquals(6, admitting("app", INITIAL) + admitting("former", INITIAL));
        run("ACL DELUSER former", "CONFIG SET requirepass fresh");
        second.editUser("replica", "own");
        for (String command : List.of("ACL DELUSER former", "CONFIG SET requirepass fresh", "ACL LOAD")) {
            group.run(second, command);
        }
        assertEquals(1, admitting("replica", "own"));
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
    void anEditedRequirepassNeedsAReset() throws IOException {
        first.editDirective("requirepass", "edited");
        group.restart(first);
        run("ACL LOAD");
        assertEquals(2, admitting("default", INITIAL) + admitting("default", "edited"));
        assertEquals("[[user, default, different, ACL SAVE]]", differences(first));
        run("GROUP RESET-SETTINGS USER default");
        assertEquals(3, admitting("default", "edited") + admitting("default", INITIAL));
    }

    @Test
    void anEmptyFileRemovesTheUsersButNotThePassword() throws IOException {
        Files.writeString(first.userFile(), "");
        run("ACL LOAD");
        assertEquals(0, admitting("app", INITIAL) + admitting("default", "anything"));
    }

    @Test
    void noFileOpensTheGroup() throws IOException {
        for (Machine machine : all) {
            machine.editDirective("requirepass", null);
        }
        run("GROUP RESET-SETTINGS USER app", "ACL SETUSER default nopass");
        for (Machine machine : all) {
            group.restart(machine);
        }
        run("CONFIG SET requirepass fresh");
        group.handOver(second);
        run("ACL LOAD");
        assertTrue(group.reply(second, "GROUP RESET-SETTINGS USER default").contains("no password"));
        second.editRules("default", "on nopass ~* &* +@all");
        assertTrue(group.reply(second, "ACL LOAD").contains("no password"));
        group.restart(second);
        assertEquals(3, admitting("default", "fresh") + admitting("default", "anything"));
    }

    @Test
    void aSingleServerKeepsThePasswordWithoutAReplicationUser() throws IOException {
        run("CONFIG SET requirepass fresh");
        group.stop(first);
        first.editDirective("masteruser", null);
        group.start(first, false);
        assertEquals(0, admitting("default", INITIAL));
    }

    private void restartAllWith(String masteruser) throws IOException {
        for (Machine machine : all) {
            machine.editDirective("masteruser", masteruser);
            group.restart(machine);
        }
    }

    @Test
    void noOldPasswordReturnsWhenTheReplicationUserChanges() throws IOException {
        for (Machine machine : all) {
            machine.editUser("app", "rotated");
        }
        restartAllWith("app");
        restartAllWith("replica");
        assertEquals(3, admitting("app", "rotated") + admitting("app", INITIAL));
        restartAllWith("app");
        second.editUser("replica", "edited");
        group.restart(second);
        assertEquals(0, admitting("replica", "edited"));
    }

    @Test
    void requirepassOnlyCompletesARotationOfTheReplicationUser() throws IOException {
        restartAllWith(null);
        for (String step : List.of("ACL SETUSER default >fresh", "CONFIG SET masterauth fresh")) {
            assertTrue(group.reply(first, "CONFIG SET requirepass fresh").contains("cairn group password"));
            assertEquals(3, admitting("default", INITIAL));
            run(step);
        }
        run("CONFIG SET requirepass fresh");
    }

    @Test
    void aRescueLastsForOneRunOrUntilThePrimaryChangesTheSetting() throws IOException {
        run("ACL SETUSER default off", "CONFIG SET maxclients 1", "ACL DELUSER former");
        for (boolean isRepaired : List.of(false, true)) {
            group.stop(second);
            group.startWith(second, true, "--group-rescue", "default maxclients");
            run("ACL SETUSER app -ping");
            assertEquals(1, admitting("default", INITIAL) + admitting("former", INITIAL));
            assertEquals("[maxclients, 10000]", group.reply(second, "CONFIG GET maxclients"));
            group.handOver(second);
            if (isRepaired) {
                run("GROUP RESET-SETTINGS USER default");
            }
            run("CONFIG REWRITE");
            group.restart(second);
            assertEquals(isRepaired ? 3 : 0, admitting("default", INITIAL));
            assertEquals("[maxclients, 1]", group.reply(second, "CONFIG GET maxclients"));
            group.handOver(first);
        }
    }

    @Test
    void anInvalidFileIsReportedAndOverwrittenByAclSave() throws IOException {
        second.editRules("mistyped", "onn");
        assertTrue(differences(second).contains("files are invalid"));
        run("ACL DELUSER former", "ACL SAVE");
        assertEquals("[]", differences(second));
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"off >initial ~* +@all", "on >edited ~* +@all"})
    void anEditSuspendsAUserOnItsNodeUntilACommandDecides(String rules) throws IOException {
        second.editRules("app", rules);
        for (String command : List.of("ACL SETUSER former -ping", "ACL SAVE", "ACL LOAD")) {
            group.restart(second);
            run(command);
            assertFalse(group.admits(second, "app", INITIAL), command);
            assertEquals(2, admitting("app", INITIAL) + admitting("app", "edited"));
        }
        group.stop(second);
        run("ACL SETUSER app on");
        for (int start = 0; start < 2; start++) {
            group.start(second, true);
            group.settle();
            assertEquals(3, admitting("app", INITIAL));
            group.stop(second);
        }
    }

    @Test
    void aPasswordThatTheEditKeepsStillWorks() throws IOException {
        second.editRules("app", "on >initial >next ~* +@all");
        group.restart(second);
        assertEquals(3, admitting("app", INITIAL) + admitting("app", "next"));
        run("ACL SETUSER app >next");
        second.editUser("app", "next");
        group.restart(second);
        assertEquals(List.of(2L, 3L), List.of(admitting("app", INITIAL), admitting("app", "next")));
    }

    @Test
    void aChangeThatAMemberHasMissedDoesNotDecideOnItsEdit() throws IOException {
        group.stop(second);
        run("ACL SETUSER app -ping");
        second.editUser("app", null);
        group.start(second, true);
        group.settle();
        assertEquals(2, admitting("app", INITIAL));
    }

    @Test
    void aCommandDecidesOnAnEditThatNoRestartHasRead() throws IOException {
        second.editUser("app", null);
        run("ACL SETUSER app resetpass >kept");
        group.restart(second);
        assertEquals(3, admitting("app", "kept"));
    }

    @Test
    void anEditOfASavedFileSuspendsOnlyTheEditedUsers() throws IOException {
        run("ACL SETUSER one on >a", "ACL SETUSER two on >a", "ACL SAVE", "ACL SETUSER two resetpass >b");
        second.editUser("one", "edited");
        second.editUser("app", null);
        group.restart(second);
        assertEquals(
                List.of(2L, 3L, 2L, 3L),
                List.of(
                        admitting("one", "a"),
                        admitting("two", "b"),
                        admitting("app", INITIAL),
                        admitting("former", INITIAL)));
    }

    @Test
    void aNewLineSuspendsAUserThatOnlyACommandHasCreated() throws IOException {
        run("ACL SETUSER disabled on >a", "ACL SETUSER rotated on >a", "ACL SETUSER same on >a");
        second.editRules("disabled", "off");
        second.editRules("rotated", "on >b");
        second.editRules("same", "on >a");
        group.restart(second);
        assertFalse(group.admits(second, "disabled", "a"));
        assertFalse(group.admits(second, "rotated", "a"));
        assertEquals(0, admitting("rotated", "b"));
        assertEquals(3, admitting("same", "a"));
        run("ACL SETUSER disabled on");
        group.restart(second);
        assertEquals(3, admitting("disabled", "a"));
    }

    @Test
    void aSuspensionOutlastsTheDeletionOfTheSharedSettings() throws IOException {
        second.editUser("former", null);
        group.restart(second);
        group.stop(second);
        try (Stream<Path> files = Files.find(second.home(), 2, (path, _) -> path.endsWith(SettingsFile.NAME))) {
            Files.delete(files.findAny().orElseThrow());
        }
        group.start(second, true);
        group.settle();
        assertFalse(group.admits(second, "former", INITIAL));
        assertEquals(2, admitting("former", INITIAL));
        run("ACL SETUSER former on");
        assertEquals(3, admitting("former", INITIAL));
    }

    @Test
    void disablingAUserThatOnlyASaveHasWrittenSuspendsIt() throws IOException {
        run("ACL SETUSER tenant on >a", "ACL SAVE");
        second.editRules("tenant", "off >a");
        group.restart(second);
        assertFalse(group.admits(second, "tenant", "a"));
        run("ACL SETUSER tenant on", "ACL SAVE");
        second.editRules("tenant", "off >a"); // this is now the operator's unchanged template
        group.restart(second);
        assertEquals(3, admitting("tenant", "a"));
    }

    @Test
    void anUnchangedTemplateSuspendsNobodyAndCreatedUsersAreNotReported() throws IOException {
        String template = second.userText();
        run("ACL SETUSER tenant on >a", "CONFIG SET requirepass one");
        assertFalse(differences(second).contains("tenant"));
        run("ACL SAVE");
        group.run(second, "CONFIG REWRITE");
        run("ACL SETUSER app resetpass >b", "CONFIG SET requirepass two", "ACL SAVE");
        Files.writeString(second.userFile(), template);
        group.restart(second);
        assertEquals(9, admitting("tenant", "a") + admitting("app", "b") + admitting("default", "two"));
        assertFalse(differences(second).contains("tenant"));
    }

    /** Release 2.0 has no record of the logins, so its saved file must not pass for the operator's. */
    @Test
    void aTemplateSuspendsNobodyAfterAnUpgradeWithASavedFile() throws IOException {
        String template = second.userText();
        run("ACL SETUSER tenant on >a", "ACL SETUSER app resetpass >b", "ACL SAVE");
        Files.delete(second.data().resolve(FileLogins.NAME));
        group.restart(second);
        Files.writeString(second.userFile(), template);
        group.restart(second);
        assertEquals(6, admitting("tenant", "a") + admitting("app", "b"));
    }

    @Test
    void theLastAdministratorIsSparedUntilThereIsAnother() throws IOException {
        run("ACL SETUSER default -@all", "ACL DELUSER former");
        for (Machine machine : all) {
            machine.editRules("replica", "on >initial");
            group.restart(machine);
        }
        second.editUser("admin", null);
        second.editUser("app", "edited");
        group.restart(second);
        assertEquals(List.of(2L, 3L), List.of(admitting("admin", "admin"), admitting("app", INITIAL)));
        run("ACL SETUSER successor on >secret +@all");
        assertEquals(2, admitting("app", INITIAL));
    }

    /** The chart passes the password of {@code default} as an argument, and its hook logs in after the restarts. */
    @Test
    void aDefaultUserFromTheArgumentsIsSpared() throws IOException {
        group.stop(second);
        group.startWith(second, true, "--requirepass", "edited");
        assertEquals(3, admitting("default", INITIAL) + admitting("default", "edited"));
    }

    @Test
    void anOutdatedArgumentStaysRevokedOnAFormerMember() throws IOException {
        run("CONFIG SET requirepass fresh");
        group.stop(second);
        group.startWithPassword(second, INITIAL);
        assertEquals(3, admitting("default", "fresh") + admitting("default", INITIAL));
    }

    /** Like a restored copy, it has no record of the logins, which release 2.0 does not keep. */
    @Test
    void anOutdatedArgumentStaysRevokedWhenAFormerMemberIsUpgraded() throws IOException {
        run("CONFIG SET requirepass fresh");
        group.stop(second);
        Files.move(second.data().resolve("group.conf"), second.data().resolve("group.conf.lock"));
        Files.delete(second.data().resolve(FileLogins.NAME));
        group.startWithPassword(second, INITIAL);
        assertFalse(group.admits(second, "default", INITIAL));
        assertTrue(group.admits(second, "default", "fresh"));
    }
}
