package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.StateFile;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.acl.PasswordHash;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.settings.SettingsEditor.Role;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.settings.Setting;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which value a node uses after changes, edits and restarts, and the file that holds the shared ones. */
class SharedSettingsTest {
    private static final CommandTable TABLE =
            new CommandTable(List.of(Command.of("ping", 1, call -> Reply.OK).build()));
    private static final Setting TIMEOUT = Setting.directive("timeout");
    private static final Setting APP = Setting.user("app");

    @TempDir
    Path directory;

    private final List<Users> opened = new ArrayList<>();
    private Configuration configuration;
    private Users users;
    private SharedSettings settings;

    @AfterEach
    void close() {
        opened.forEach(Users::close);
    }

    private void start(String text, String... options) throws IOException {
        Files.writeString(directory.resolve("cairn.conf"), "group-enabled yes\n" + text);
        restart(options);
    }

    private void restart(String... options) throws IOException {
        configuration = new Configuration();
        Stream<String> fixed = Stream.of(directory.resolve("cairn.conf").toString(), "--dir", directory.toString());
        ConfigFile.load(configuration, Stream.concat(fixed, Stream.of(options)).toArray(String[]::new));
        settings = SharedSettings.open(configuration);
        users = new Users(configuration, () -> TABLE);
        opened.add(users);
        users.begin();
        settings.applyTo(users);
        settings.store();
    }

    private SettingsEditor editor() {
        return new SettingsEditor(settings);
    }

    private SettingsDocument next(Map<Setting, String> values) {
        Map<Setting, SettingsEntries.Entry> entries = new HashMap<>();
        values.forEach((setting, value) -> entries.put(
                setting, new SettingsEntries.Entry(settings.document().nextRevision(), value)));
        return settings.document().with(entries);
    }

    private void receive(Setting setting, String value) throws IOException {
        receive(next(Collections.singletonMap(setting, value)));
    }

    private void receive(SettingsDocument document) throws IOException {
        editor().receive(SettingsText.parse(SettingsText.encode(document)).document(), Set.of());
        settings.store();
    }

    private void define(List<Setting> named, String rules) {
        editor().change(named, () -> named.forEach(user -> users.define(user.name(), rules)), Role.PRIMARY);
    }

    private void set(String name, String value) {
        configuration.set(List.of(new Configuration.Change(name, value)));
    }

    private void assertTimeout(String value) {
        assertEquals(value, configuration.text(Directives.TIMEOUT));
    }

    private List<Setting> differing() {
        settings.readFiles();
        return settings.differences().stream().map(FileDifference::setting).toList();
    }

    private Path file() {
        return directory.resolve(SettingsFile.NAME);
    }

    @Test
    void aSharedValueWinsOverFilesIncludesAndArguments() throws IOException {
        Path included = Files.writeString(directory.resolve("included.conf"), "timeout 1\nuser app on\n");
        start("include " + included);
        receive(TIMEOUT, "2");
        receive(APP, null);
        start("include " + included + "\ntimeout 3", "--timeout", "4", "--user", "app", "on", ">edited");
        assertTimeout("2");
        assertNull(users.find("app"));
        assertEquals(List.of(TIMEOUT, APP), differing());
    }

    @Test
    void aSettingThatIsNoLongerSharedReturnsToTheFiles() throws IOException {
        start("timeout 1");
        receive(APP, "on");
        SettingsDocument earlier = settings.document();
        receive(TIMEOUT, "2");
        receive(earlier);
        assertTimeout("1");
    }

    @Test
    void aSeededDirectiveBindsOnlyTheMembers() throws IOException {
        start("timeout 1\nuser app on");
        editor().turnOn();
        editor().change(List.of(Setting.directive("hz")), () -> set("hz", "20"), Role.PRIMARY);
        settings.store();
        assertFalse(settings.archiveText(true).contains("timeout"));
        start("timeout 2\nappendfsync always");
        assertTimeout("1");
        assertEquals("everysec", configuration.text(configuration.find("appendfsync")));
        restart("--group-enabled", "no");
        assertTimeout("2");
        assertEquals(List.of(Setting.directive("hz"), APP), differing());
    }

    @Test
    void theArchiveOmitsAReplicationUserThatWasShared() throws IOException {
        start("user app on >secret");
        editor().turnOn();
        settings.store();
        String hash = users.find("app").user().hashes().get(0);
        assertTrue(settings.archiveText(true).contains(hash));
        set("masteruser", "app");
        assertFalse(settings.archiveText(true).contains(hash));
        Files.writeString(file(), settings.archiveText(true));
        restart("--group-enabled", "no");
        assertEquals(List.of(hash), users.find("app").user().hashes());
    }

    @Test
    void theStoredChoiceOverridesTheDirective() throws IOException {
        start("group-share-settings no");
        receive(TIMEOUT, "2");
        restart();
        assertTrue(settings.isSharing());
        assertEquals(List.of(SettingsDocument.SHARING, TIMEOUT), differing());
        receive(SettingsDocument.EMPTY.turnedOff(5));
        start("group-share-settings yes");
        assertFalse(settings.isSharing());
        assertTimeout("2");
        assertEquals(SettingsDocument.EMPTY.turnedOff(5), settings.forMembers().document());
        settings.turnOff(0);
        settings.store();
        assertNull(settings.forMembers());
    }

    @Test
    void theEvictionPolicyOfEngineMemoryStaysWithItsLimit() throws IOException {
        start("engine memory");
        receive(Setting.directive("maxmemory-policy"), "allkeys-lru");
        assertEquals("noeviction", configuration.text(Directives.MAXMEMORY_POLICY));
    }

    @Test
    void aLocalChangeLastsUntilThePrimaryRepeatsItsOwn() throws IOException {
        start("");
        receive(TIMEOUT, "2");
        set("timeout", "3");
        receive(APP, "on");
        assertTimeout("3");
        receive(TIMEOUT, "2");
        assertTimeout("2");
    }

    @Test
    void reportsTheUsersThatHaveLostAWayToLogIn() throws IOException {
        start("user kept on >a\nuser rotated on >a >b\nuser disabled on >a\nuser closed on nopass\nuser gone on >a");
        editor().turnOn();
        Map<Setting, String> values = new HashMap<>();
        Map.of("kept", ">b", "rotated", "<a", "disabled", "off", "closed", ">a")
                .forEach((name, rule) -> values.put(
                        Setting.user(name),
                        users.withRules(
                                name.getBytes(StandardCharsets.UTF_8),
                                List.of(rule.getBytes(StandardCharsets.UTF_8)))));
        values.put(Setting.user("gone"), null);
        assertEquals(
                Set.of("rotated", "disabled", "closed", "gone"), Set.copyOf(editor().receive(next(values), Set.of())));
    }

    @Test
    void aclLoadReportsItsDifferences() throws IOException {
        Path acl = Files.writeString(directory.resolve("users.acl"), "user same on\nuser gone on\nuser changed on\n");
        start("aclfile users.acl");
        editor().turnOn();
        define(List.of(APP), "on");
        Files.writeString(acl, "user same on\nuser new on\nuser changed off\n");
        assertEquals(
                "[user app, user changed, user gone, user new]",
                editor().loadUsers(Role.PRIMARY).toString());
    }

    @Test
    void everyValueSurvivesTheFile() throws IOException {
        start("");
        set("notify-keyspace-events", "KEAnm");
        set("client-output-buffer-limit", "pubsub 1mb 2kb 3");
        set("latency-tracking-info-percentiles", "");
        for (String name : List.of("", "\"ü%+", "-")) {
            users.change(
                    name.getBytes(StandardCharsets.UTF_8),
                    Stream.of("on", ">pass word", "%R~\u00ff'*", "&a)", "(+ping ~x* allchannels)", "(~y) +ping)")
                            .map(rule -> rule.getBytes(StandardCharsets.ISO_8859_1))
                            .toList());
        }
        for (Setting.Kind kind : Setting.Kind.values()) {
            assertNull(editor().share(settings.live.values(kind).keySet()));
        }
        List<Map<Setting, String>> before =
                Stream.of(Setting.Kind.values()).map(settings.live::values).toList();
        settings.store();
        restart();
        assertEquals(
                before,
                Stream.of(Setting.Kind.values()).map(settings.live::values).toList());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file())));
    }

    @Test
    void sharesNoSecretAddressOrPath() {
        for (Directive directive : Directives.ALL) {
            boolean isLocal = directive.secret()
                    || !directive.mutable()
                    || directive.kind() == Directive.Kind.TEXT
                    || directive.name().matches(".*(bind|\\bport|announce|tls|file|priority|to-ack).*");
            assertFalse(isLocal && directive.shared(), directive.name());
        }
    }

    @Test
    void appliesWhatItCanAndNeverWhatIsLocal() throws IOException {
        start("masteruser repl\nuser repl on >secret");
        Map<Setting, String> values = Map.of(
                TIMEOUT,
                "5",
                APP,
                "on +unknown",
                Setting.user("repl"),
                "off",
                Setting.directive("hz"),
                "many",
                Setting.directive("future"),
                "yes",
                Setting.directive("requirepass"),
                "other");
        receive(next(values).with(Map.of(Setting.directive("seeded-in-future"), new SettingsEntries.Entry(0, "1"))));
        receive(Setting.user("default"), null);
        for (int run = 0; run < 2; run++) {
            assertTimeout("5");
            assertTrue(users.find("repl").user().isOn());
            assertTrue(users.first().isOpen());
            assertEquals(
                    "[directive future, directive hz, directive requirepass, user app, user default]",
                    settings.live.rejected.toString());
            restart();
        }
    }

    @Test
    void refusesToGrowBeyondWhatAReplicaAccepts() throws IOException {
        start("");
        assertNotNull(editor().share(List.of(Setting.user("x".repeat(SharedDocument.MAX_LENGTH)))));
        assertEquals(SettingsDocument.EMPTY, settings.document());
    }

    @Test
    void aFullDocumentRefusesNewUsersButNoRevocation() throws IOException {
        start("user app on >secret");
        editor().turnOn();
        List<Setting> large = List.of(Setting.user("large"));
        assertThrows(CommandException.class, () -> define(large, "on ~" + "x".repeat(SharedDocument.MAX_LENGTH)));
        assertNull(users.find("large"));
        define(large, "on ~" + "x".repeat(SharedDocument.MAX_LENGTH - (40 << 10)));
        String pattern = " ~" + "y".repeat(8 << 10);
        assertThrows(CommandException.class, () -> define(List.of(APP), "on" + pattern));
        define(List.of(APP), "off" + pattern);
        define(List.of(APP), null);
    }

    private static List<Setting> tenants(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> Setting.user("t" + i)).toList();
    }

    @Test
    void refusesTheUserBeyondTheLimitAlsoInANewGroup() throws IOException {
        start("");
        editor().turnOn();
        define(tenants(0, SettingsLimits.MAX_USERS), "on");
        assertEquals(
                "ERR The shared settings would exceed 20000 users. Delete users to free space",
                assertThrows(CommandException.class, () -> define(List.of(APP), "on"))
                        .getMessage());
        assertNull(users.find("app"));
        define(tenants(0, 1), "on ~changed");

        settings.detach();
        settings.forgetValues();
        users.define("app", "on");
        assertThrows(CommandException.class, editor()::turnOn);
        assertEquals(SettingsDocument.EMPTY, settings.document());
    }

    @Test
    void growsBeyondWhatRelease20AcceptsOnlyWithoutSuchAMember() throws IOException {
        start("");
        editor().turnOn();
        SettingsEditor mixed = new SettingsEditor(settings, () -> false);
        String large = "on ~" + "x".repeat(SharedDocument.FORMER_MAX_LENGTH);
        Runnable work = () -> users.define("app", large);
        assertTrue(assertThrows(CommandException.class, () -> mixed.change(List.of(APP), work, Role.PRIMARY))
                .getMessage()
                .contains("need release 3.0 on all members"));
        editor().change(List.of(APP), work, Role.PRIMARY);
        // A member that is down has announced no release, but has had these settings.
        mixed.change(tenants(0, 1), () -> users.define("t0", "on"), Role.PRIMARY);
        settings.compact();
        assertTrue(Files.readString(file()).startsWith("cairn-settings 3\n"));
    }

    @Test
    void aChangeIsStoredAndSentWithoutTheOtherUsers() throws IOException {
        start("");
        editor().turnOn();
        define(tenants(0, 3_000), "on");
        settings.store();
        SettingsDocument before = settings.document();
        String stored = Files.readString(file());
        define(tenants(0, 1), null);
        define(List.of(APP), "on");
        settings.store();
        SettingsDocument after = settings.document();
        String changes = SettingsText.encodeChanges(before, after);
        assertTrue(changes.length() < 200, changes);
        assertEquals(stored + SettingsJournal.change(before, after), Files.readString(file()));
        assertEquals(after, SettingsText.parseNext(changes, SettingsText.parseNext(SettingsText.encode(before), null)));
        assertThrows(IllegalArgumentException.class, () -> SettingsText.parseNext(changes, after));
        assertEquals(Set.of(APP, Setting.user("t0")), settings.changedBy(before, Set.of()));
        assertTrue(settings.scrub());

        restart();
        assertEquals(after, settings.document());
        settings.compact();
        assertEquals(SettingsText.encode(after), Files.readString(file()));
    }

    @Test
    void aTornTailOfTheJournalIsNotAppendedTo() throws IOException {
        start("");
        editor().turnOn();
        define(tenants(0, 3_000), "on");
        settings.store();
        Files.writeString(file(), "000000", StandardOpenOption.APPEND);
        restart();
        define(List.of(APP), "on");
        settings.store();
        restart();
        assertNotNull(users.find("app"));
    }

    @Test
    void theJournalDropsOnlyATornChangeAndDetectsEveryFlippedBit() throws IOException {
        start("");
        SettingsDocument first = next(Map.of(APP, "on"));
        SettingsDocument second = first.with(Map.of(APP, new SettingsEntries.Entry(2, "off")));
        String start = SettingsJournal.start(first);
        String intact = start + SettingsJournal.change(first, second);
        assertEquals(second, SettingsJournal.parse(intact));
        for (int length = start.length(); length < intact.length(); length++) {
            String torn = intact.substring(0, length);
            assertEquals(first, SettingsJournal.parse(torn));
            assertEquals(first, SettingsJournal.parse(torn + "\0".repeat(intact.length() - length)));
        }
        for (int bit = 8 * (SettingsJournal.FORMAT_3.length() + 1); bit < 8 * intact.length(); bit++) {
            char[] flipped = intact.toCharArray();
            flipped[bit / 8] ^= (char) (1 << bit % 8);
            assertThrows(IllegalArgumentException.class, () -> SettingsJournal.parse(new String(flipped)));
        }
    }

    private boolean admits(String user, String password) {
        return users.login(user.getBytes(StandardCharsets.UTF_8), password.getBytes(StandardCharsets.UTF_8)) != null;
    }

    /** Leaves the directory as a restore from an unencrypted archive does, which must not reveal the password "secret". */
    private void restoreSealed() throws IOException {
        editor().turnOn();
        settings.store();
        String text = settings.archiveText(false);
        assertFalse(text.contains(PasswordHash.of("secret".getBytes(StandardCharsets.UTF_8))), text);
        Files.writeString(file(), text);
        Files.delete(directory.resolve(FileLogins.NAME));
    }

    @Test
    void sealedPasswordsWaitForTheReplicationPassword() throws IOException {
        start("masteruser repl\nmasterauth right\nrequirepass secret\nuser app on >secret\nuser changed on >secret");
        restoreSealed();
        start("requirepass own\nuser app on >outdated");
        assertFalse(admits("app", "secret") || admits("app", "outdated") || admits("default", "secret"));
        assertTrue(admits("default", "own"));
        define(List.of(Setting.user("changed")), "on");
        settings.store();

        start("masterauth right\nmasteruser repl\nuser app on >outdated");
        assertTrue(admits("app", "secret"));
        assertFalse(admits("changed", "secret") || admits("default", "secret"));
        assertFalse(Files.exists(directory.resolve("group-settings.sealed")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "user default on >other ~* +@all"})
    void passwordsAreRestoredWithoutMasterauth(String line) throws IOException {
        start(line + "\nuser app on >secret");
        restoreSealed();
        start(line);
        assertTrue(admits("app", "secret"));
    }

    @Test
    void aClosedNodeWithoutAnySecretArchivesNoRecoverablePassword() throws IOException {
        start("user default off\nuser app on >secret");
        restoreSealed();
        start("");
        assertFalse(admits("app", "secret"));
    }

    @Test
    void aCorruptRecordOfTheLoginsIsRefusedAndAScrubRepairsIt() throws IOException {
        start("user app on >secret");
        editor().turnOn();
        settings.store();
        SharedSettings running = settings;
        Files.writeString(directory.resolve(FileLogins.NAME), "x", StandardOpenOption.APPEND);
        assertTrue(assertThrows(IOException.class, this::restart).getMessage().contains("group-logins is corrupt"));
        assertFalse(running.scrub());
        restart();
    }

    @Test
    void addingAPasswordToTheFilesClosesAnOpenDefaultUser() throws IOException {
        String common = "masteruser repl\nuser repl on >secret +@all\n";
        start(common);
        editor().turnOn();
        settings.store();
        start(common + "requirepass added");
        assertFalse(users.first().isOpen() || admits("default", "anything"));
        assertTrue(admits("default", "added"));
    }

    @Test
    void shortLivedUsersLeaveNothingBehind() throws IOException {
        Path acl = Files.writeString(directory.resolve("users.acl"), "user app on");
        start("aclfile users.acl");
        editor().turnOn();
        Set<Setting> known = settings.known();
        for (int first = 0; first < 100_000; first += 500) {
            List<Setting> batch = IntStream.range(first, first + 500)
                    .mapToObj(i -> Setting.user("brief" + i))
                    .toList();
            for (String rules : Arrays.asList("on", null)) {
                define(batch, rules);
                if (first % 20_000 == 0) {
                    editor().saveUsers(users::save, Role.PRIMARY);
                }
            }
        }
        settings.store();
        assertEquals(known, settings.known());
        assertFalse((Files.readString(file()) + Files.readString(acl)).contains("brief"));
    }

    /** Release 1.3 writes this format. */
    @Test
    void readsFormat1OnlyWithSharing() throws IOException {
        String text = StateFile.withChecksum("""
                cairn-settings 1
                directive timeout 1 =7 =0 =0 shared
                user app 2 =on+%7Ea* - - shared
                user former 3 - =on =on shared
                """);
        Files.writeString(file(), text);
        start("group-share-settings yes\nuser app off >earlier\nuser former on\nuser own on");
        for (int run = 0; run < 2; run++) {
            assertTimeout("7");
            assertTrue(settings.live.value(APP).matches("on .* ~a\\* .*"));
            assertEquals(
                    "[user app, user default, user own]",
                    settings.live.userNames().toString());
            start("user former on\nuser own on");
        }
        assertTrue(Files.readString(file()).startsWith("cairn-settings 2\n"));
        Files.writeString(file(), text);
        restart();
        assertFalse(settings.isSharing());
        assertTimeout("0");
        configuration.note(GroupDirectives.ENABLED, "no");
        assertNull(SharedSettings.open(configuration));
    }

    /** The values stay in effect without the directive too, as they do in release 1.5. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readsFormat2OfRelease15AndKeepsItsChoice(boolean shares) throws IOException {
        Files.writeString(file(), StateFile.withChecksum("""
                cairn-settings 2
                complete 4 2 2
                local repl
                directive timeout 1 =7
                user app 3 =on =off
                user former 4 - =on
                baselines
                directive timeout =0 conflict =5
                user app =off
                """));
        start("timeout 5\nuser repl on\nuser former on\nuser unknown on\n"
                + (shares ? "group-share-settings yes" : ""));
        assertEquals(shares, settings.isSharing());
        assertTimeout("7");
        assertEquals(
                "[user app, user default, user repl]", settings.live.userNames().toString());
        assertTrue(users.find("app").user().isOn());
        assertFalse(Files.readString(file()).contains("baselines"));
    }

    /** The changes name their base by a hash code, so this sample also fixes the buckets of the entries. */
    @Test
    void readsTheJournalOfRelease30() throws IOException {
        Files.writeString(file(), """
                cairn-settings 3
                000000521635a4cd
                cairn-settings 2
                complete 2 0 0
                directive timeout 1 =7
                user former 2 =on
                696f2db6
                0000005430944325
                cairn-changes -775246264
                complete 3 0 0
                user app 3 =on
                removed user former
                f2c8f623
                """);
        start("user former on");
        assertTimeout("7");
        assertEquals("[user app, user default]", settings.live.userNames().toString());
    }

    @Test
    void opensTheSealedPasswordsOfRelease30() throws IOException {
        Files.writeString(file(), """
                cairn-settings 4
                210000 mdVjyh6OBvk26eT5d8/IFA== R7RKoPWani8OrLWA \
                6vCO+hajkS3GNh4k9w7FYpu4oqQR/kfL3kHWiWXzcsa7o9wOkB68By5F4mwD2G0K4JmbMOpGoB+GWeecmMJnZux3QR8xAFIu4SLobechuUuAkJy5gew=
                cairn-settings 2
                complete 1 0 0
                local repl
                user app 1 =on+sanitize-payload+resetchannels+-%40all
                39123ff0
                """);
        start("masteruser repl\nmasterauth right");
        assertTrue(admits("app", "secret"));
    }

    /** An operator has disabled app, and then ACL SAVE has written it again and has added tenant. */
    @Test
    void readsTheLoginsOfRelease30() throws IOException {
        start("user app on nopass\nuser former on nopass\nuser tenant on nopass");
        editor().turnOn();
        settings.store();
        Files.writeString(directory.resolve(FileLogins.NAME), """
                cairn-logins 1
                -
                app =off =on+nopass revoked
                former =on+nopass =on+nopass valid
                tenant - =on+nopass valid
                b70d415c
                """);
        start("user app on nopass");
        assertFalse(admits("app", "any") || admits("former", "any"));
        assertTrue(admits("tenant", "any"));
    }

    @Test
    void readsTheRemovalMarkOfRelease30() throws IOException {
        start("");
        String id = "0123456789".repeat(4);
        Files.createFile(directory.resolve("REMOVED-" + id));
        assertTrue(new RemovalMark(configuration, id).exists());
        assertFalse(new RemovalMark(configuration, "f".repeat(40)).exists());
    }

    @Test
    void aPipeIsReadOnlyOnce() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        for (String text : List.of("", "timeout 1")) {
            FutureTask<Path> writer = new FutureTask<>(() -> Files.writeString(pipe, text));
            new Thread(writer, "pipe-writer").start();
            start("include " + pipe);
            writer.get();
            receive(TIMEOUT, "2");
            assertEquals(text.isEmpty() ? "0" : "1", settings.readFiles().value(TIMEOUT));
        }
    }

    @Test
    void anInterruptedWriteLeavesTheFormerSettings() throws IOException {
        start("");
        receive(TIMEOUT, "2");
        SettingsVersion stored = settings.forMembers();
        Path temporary = Files.createDirectory(directory.resolve(SettingsFile.NAME + ".tmp"));
        assertThrows(IOException.class, () -> receive(TIMEOUT, "3"));
        assertEquals(stored, settings.forMembers());
        Files.delete(temporary);
        Files.writeString(temporary, "cairn-sett");
        restart();
        assertTimeout("2");
        receive(TIMEOUT, "4");
    }

    @Test
    void refusesALaterFormat() throws IOException {
        start("");
        Files.writeString(file(), StateFile.withChecksum("cairn-settings 9\n"));
        assertTrue(assertThrows(IOException.class, this::restart).getMessage().contains("use the version"));
    }

    @Test
    void detectsEveryFlippedBitAndTruncationAndAScrubRepairsIt() throws IOException {
        start("");
        receive(APP, null);
        byte[] intact = Files.readAllBytes(file());
        for (int bit = 0; bit < 8 * intact.length; bit++) {
            byte[] flipped = intact.clone();
            flipped[bit / 8] ^= (byte) (1 << bit % 8);
            for (byte[] bytes : List.of(flipped, Arrays.copyOf(intact, bit / 8))) {
                String text = new String(bytes, StandardCharsets.ISO_8859_1);
                assertThrows(IllegalArgumentException.class, () -> SettingsText.parse(text));
            }
        }
        Files.write(file(), new byte[0]);
        assertTrue(assertThrows(IOException.class, this::restart).getMessage().contains(file() + " is corrupt"));
        assertFalse(settings.scrub());
        assertTrue(settings.scrub());
    }

    @Seeded(runs = 2, longRuns = 50)
    void aMutatedDocumentWithAValidChecksumIsParsedOrRefused(long seed) {
        Random random = new Random(seed);
        String alphabet = " \n\r%=-+09az";
        int refused = 0;
        for (int round = 0; round < 2_000; round++) {
            StringBuilder text = new StringBuilder(
                    round % 2 == 0
                            ? "1\ndirective hz 1 =7 =0 - own\nuser a%22 2 - =on+%7E - shared"
                            : "2\ncomplete 3 2 1\nlocal r\nuser a%22 2 - =on\nbaselines\nuser a - conflict =on");
            for (int edits = random.nextInt(4); edits >= 0; edits--) {
                int at = random.nextInt(text.length());
                text.replace(at, at + random.nextInt(3), "" + alphabet.charAt(random.nextInt(alphabet.length())));
            }
            SettingsDocument parsed;
            try {
                parsed = SettingsText.parse(StateFile.withChecksum("cairn-settings " + text + "\n"))
                        .document();
            } catch (IllegalArgumentException e) {
                refused++;
                continue;
            }
            assertEquals(parsed, SettingsText.parse(SettingsText.encode(parsed)).document());
        }
        assertTrue(refused > 0 && refused < 2_000);
    }

    @Test
    void onlyAChangeAtRuntimeMakesNodesDiffer() throws IOException {
        start("timeout 1");
        SettingsComparison first = new SettingsComparison(configuration, null, () -> 0);
        start("timeout 2");
        SettingsComparison second = new SettingsComparison(configuration, null, () -> 0);
        set("masterauth", "secret");
        assertFalse(first.note().differsFrom(second.note()));
        set("timeout", "3");
        assertTrue(first.note().differsFrom(second.note()));
        set("timeout", "1");
        assertFalse(first.note().differsFrom(second.note()));
        set("min-replicas-to-ack", "0");
        assertTrue(first.note().differsFrom(second.note()));
    }
}
