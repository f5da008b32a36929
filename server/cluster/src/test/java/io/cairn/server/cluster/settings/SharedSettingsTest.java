package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.StateFile;
import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.acl.Users;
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
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        Files.writeString(directory.resolve("cairn.conf"), "group-enabled yes\ngroup-share-settings yes\n" + text);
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
        Map<Setting, SettingsDocument.Entry> entries = new HashMap<>();
        values.forEach((setting, value) -> entries.put(
                setting, new SettingsDocument.Entry(settings.document().nextRevision(), value, value)));
        return settings.document().with(entries);
    }

    private void receive(Setting setting, String value) throws IOException {
        String text = SettingsText.encode(next(Collections.singletonMap(setting, value)), null);
        settings.receive(SettingsText.parse(text).document(), Set.of());
        settings.store();
    }

    private void define(List<Setting> named, String rules) {
        editor().change(named, () -> named.forEach(user -> users.define(user.name(), rules)), true);
    }

    private void set(String name, String value) {
        configuration.set(List.of(new Configuration.Change(name, value)));
    }

    private void rewrite() throws IOException {
        editor().save(() -> ConfigFile.rewrite(configuration), false);
        settings.store();
    }

    private void assertTimeout(String value, Setting... edited) {
        assertEquals(value, configuration.text(Directives.TIMEOUT));
        assertEquals(Set.of(edited), settings.edited);
    }

    private Path file() {
        return directory.resolve(SettingsFile.NAME);
    }

    @Test
    void aSharedValueWinsUntilTheFileIsEdited() throws IOException {
        start("timeout 1");
        receive(TIMEOUT, "2");
        start("timeout 1\nhz 20");
        assertTimeout("2");
        start("timeout 3");
        receive(APP, "on");
        restart();
        assertTimeout("3", TIMEOUT);
        receive(TIMEOUT, "4");
        restart();
        assertTimeout("4");
        settings.receive(SettingsDocument.EMPTY, Set.of());
        assertTimeout("3");
        assertNull(users.find("app"));
    }

    @Test
    void aRewriteIsNoEdit() throws IOException {
        start("timeout 1");
        receive(TIMEOUT, "2");
        rewrite();
        receive(TIMEOUT, "3");
        restart();
        assertTimeout("3");
        start("timeout 1");
        assertTimeout("1", TIMEOUT);
    }

    @Test
    void aCrashBetweenARewriteAndItsRecordIsNoEdit() throws IOException {
        start("timeout 1");
        receive(TIMEOUT, "2");
        ConfigFile.rewrite(configuration);
        restart();
        assertTimeout("2");
    }

    @Test
    void anArgumentThatOverridesARewrittenFileIsNoEdit() throws IOException {
        start("", "--timeout", "1");
        receive(TIMEOUT, "2");
        rewrite();
        restart("--timeout", "1");
        assertTimeout("2");
    }

    @Test
    void aRewriteRevivesNothingFromAnIncludeOrTheCommandLine() throws IOException {
        Path included = Files.writeString(directory.resolve("included.conf"), "timeout 1\nhz 20\n");
        start("include " + included, "--user", "app", "on");
        receive(TIMEOUT, "0"); // A default is not written.
        receive(Setting.directive("hz"), "30");
        receive(APP, "off sanitize-payload resetchannels -@all");
        rewrite();
        receive(Setting.directive("hz"), "40");
        restart("--user", "app", "on");
        assertTimeout("0");
        assertEquals("40", configuration.text(Directives.HZ));
        assertFalse(users.find("app").user().isOn());
    }

    @Test
    void theEvictionPolicyOfEngineMemoryStaysWithItsLimit() throws IOException {
        start("engine memory");
        receive(Setting.directive("maxmemory-policy"), "allkeys-lru");
        assertEquals("noeviction", configuration.text(Directives.MAXMEMORY_POLICY));
    }

    @Test
    void aSavedLocalChangeLastsUntilThePrimaryRepeatsItsOwn() throws IOException {
        start("");
        receive(TIMEOUT, "2");
        set("timeout", "3");
        receive(APP, "on");
        rewrite();
        restart();
        assertTimeout("3");
        receive(TIMEOUT, "2");
        restart();
        assertTimeout("2");
    }

    @Test
    void noFileBringsBackADeletedUser() throws IOException {
        start("user app on >first");
        receive(APP, null);
        restart();
        assertNull(users.find("app"));
        start("user app on >second");
        assertNull(users.find("app"));
        assertEquals(Set.of(), settings.edited);
    }

    @Test
    void aclLoadReportsItsDifferences() throws IOException {
        Path acl = Files.writeString(directory.resolve("users.acl"), "user same on\nuser gone on\nuser changed on\n");
        start("aclfile users.acl");
        define(List.of(APP), "on");
        Files.writeString(acl, "user same on\nuser new on\nuser changed off\n");
        assertEquals(
                "[user app, user changed, user gone, user new]", new TreeSet<>(editor().loadUsers(true)).toString());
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
            assertTrue(editor().share(settings.live.values(kind).keySet()));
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
        settings.receive(next(values), Set.of());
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
        assertFalse(editor().share(List.of(Setting.user("x".repeat(SharedDocument.MAX_LENGTH)))));
        assertEquals(SettingsDocument.EMPTY, settings.document());
    }

    @Test
    void aFullDocumentRefusesNewUsersButNoRevocation() throws IOException {
        start("user app on >secret");
        editor().complete();
        List<Setting> large = List.of(Setting.user("large"));
        assertThrows(CommandException.class, () -> define(large, "on ~" + "x".repeat(SharedDocument.MAX_LENGTH)));
        assertNull(users.find("large"));
        define(large, "on ~" + "x".repeat(SharedDocument.MAX_LENGTH - (33 << 10)));
        String pattern = " ~" + "y".repeat(2 << 10);
        assertThrows(CommandException.class, () -> define(List.of(APP), "on" + pattern));
        define(List.of(APP), "off" + pattern);
        define(List.of(APP), null);
    }

    @Test
    void shortLivedUsersLeaveNothingBehind() throws IOException {
        Path acl = Files.writeString(directory.resolve("users.acl"), "user app on");
        start("aclfile users.acl");
        editor().complete();
        Set<Setting> known = settings.known();
        for (int first = 0; first < 100_000; first += 500) {
            List<Setting> batch = IntStream.range(first, first + 500)
                    .mapToObj(i -> Setting.user("brief" + i))
                    .toList();
            for (String rules : Arrays.asList("on", null)) {
                define(batch, rules);
                if (first % 20_000 == 0) {
                    editor().save(users::save, true);
                }
            }
        }
        settings.store();
        assertEquals(known, settings.known());
        assertFalse((Files.readString(file()) + Files.readString(acl)).contains("brief"));
    }

    @Test
    void theDeletionOfAnUnknownUserExpires() throws IOException {
        start("");
        editor().complete();
        for (int i = 0; i < 2 * SettingsDocument.DELETION_REVISIONS; i++) {
            define(List.of(Setting.user("unknown" + i)), null);
        }
        assertEquals(
                SettingsDocument.DELETION_REVISIONS,
                settings.document().entries().size());
    }

    @Test
    void trustsOnlyARevocationAgainstTheBaselinesOfRelease13() throws IOException {
        String text = StateFile.withChecksum("cairn-settings 1\nuser app 2 =on+%7Ea* - - shared\n");
        Files.writeString(file(), text);
        start("user app on >earlier");
        assertEquals(List.of(), users.find("app").user().hashes());
        assertEquals(Set.of(APP), settings.baselines.conflicts());
        assertTrue(Files.readString(file()).startsWith("cairn-settings 2\n"));
        start("user app on >earlier");
        assertEquals(Set.of(APP), settings.baselines.conflicts());
        Files.writeString(file(), text);
        start("user app off >earlier");
        assertFalse(users.find("app").user().isOn());
        Files.writeString(file(), text);
        configuration.note(GroupDirectives.SHARE_SETTINGS, "no");
        assertNull(SharedSettings.open(configuration));
    }

    @Test
    void readsFormat2() throws IOException {
        Files.writeString(file(), StateFile.withChecksum("""
                cairn-settings 2
                complete 3 2 2
                local repl
                directive timeout 1 =7
                user app 3 =on =off
                baselines
                directive timeout =0 conflict =5
                """));
        start("timeout 5\nuser repl on");
        assertTimeout("7");
        assertEquals(Set.of(TIMEOUT), settings.baselines.conflicts());
        assertTrue(users.find("app").user().isOn() && users.find("repl").user().isOn());
    }

    @Test
    void aFileThatIsInvalidOrMissingForAWhileIsNoEdit() throws IOException {
        start("timeout 1");
        Files.writeString(directory.resolve("cairn.conf"), "timeout \"");
        receive(TIMEOUT, "2");
        Files.delete(directory.resolve("cairn.conf"));
        receive(TIMEOUT, "3");
        start("TIMEOUT \"1\"\r\n");
        assertTimeout("3");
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
            assertEquals(text.isEmpty() ? "0" : "1", settings.files.value(TIMEOUT));
        }
    }

    @Test
    void anInterruptedWriteLeavesTheFormerSettings() throws IOException {
        start("");
        receive(TIMEOUT, "2");
        String stored = settings.storedText();
        Path temporary = Files.createDirectory(directory.resolve(SettingsFile.NAME + ".tmp"));
        assertThrows(IOException.class, () -> receive(TIMEOUT, "3"));
        assertEquals(stored, settings.storedText());
        Files.delete(temporary);
        Files.writeString(temporary, "cairn-sett");
        restart();
        assertTimeout("2");
        receive(TIMEOUT, "4");
    }

    @Test
    void readsFormat1AndRefusesALaterOne() throws IOException {
        String body = "directive timeout 1 =7 =0 =0 shared\nuser app 2 =on+%7Ea* - - shared\n";
        Files.writeString(file(), StateFile.withChecksum("cairn-settings 1\n" + body));
        start("");
        assertTimeout("7");
        assertTrue(settings.live.value(APP).contains(" ~a* "));
        Files.writeString(file(), StateFile.withChecksum("cairn-settings 3\n" + body));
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
            assertEquals(
                    parsed,
                    SettingsText.parse(SettingsText.encode(parsed, null)).document());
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
