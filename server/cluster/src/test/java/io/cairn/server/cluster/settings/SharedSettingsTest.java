package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.peer.SharedDocument;
import io.cairn.server.acl.Users;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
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

    private void receive(Setting setting, String value) throws IOException {
        String text = settings.document().with(List.of(setting), any -> value).encode();
        settings.adopt(SettingsDocument.parse(text), Set.of());
        settings.store();
    }

    private void set(String name, String value) {
        configuration.set(List.of(new Configuration.Change(name, value)));
    }

    private void rewrite() throws IOException {
        ConfigFile.rewrite(configuration);
        Stream.of(Setting.Kind.values()).forEach(settings::matchFiles);
        settings.store();
    }

    private void assertTimeout(String value, Setting... edited) {
        assertEquals(value, configuration.text(Directives.TIMEOUT));
        assertEquals(Set.of(edited), settings.edited());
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
        settings.adopt(SettingsDocument.EMPTY, Set.of());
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
        assertEquals(Set.of(), settings.edited());
    }

    @Test
    void aclLoadReportsItsDifferences() throws IOException {
        Path acl = Files.writeString(directory.resolve("users.acl"), "user same on\nuser gone on\nuser changed on\n");
        start("aclfile users.acl");
        receive(APP, "on");
        Files.writeString(acl, "user same on\nuser new on\nuser changed off\n");
        assertEquals(
                "[user app, user changed, user gone, user new]",
                settings.loadUsers(users::load).toString());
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
            assertTrue(settings.share(settings.live.values(kind).keySet()));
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
        settings.adopt(SettingsDocument.EMPTY.with(values.keySet(), values::get), Set.of());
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
        assertFalse(settings.share(List.of(Setting.user("x".repeat(SharedDocument.MAX_LENGTH)))));
        assertEquals(SettingsDocument.EMPTY, settings.document());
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
        Files.writeString(file(), SettingsDocument.withChecksum("cairn-settings 1\n" + body));
        start("");
        assertTimeout("7");
        assertTrue(settings.live.value(APP).contains(" ~a* "));
        Files.writeString(file(), SettingsDocument.withChecksum("cairn-settings 2\n" + body));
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
                assertThrows(IllegalArgumentException.class, () -> SettingsFile.parse(text));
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
            StringBuilder text = new StringBuilder("directive hz 1 =7 =0 - own\nuser a%22 2 - =on+%7E - shared");
            for (int edits = random.nextInt(4); edits >= 0; edits--) {
                int at = random.nextInt(text.length());
                text.replace(at, at + random.nextInt(3), "" + alphabet.charAt(random.nextInt(alphabet.length())));
            }
            SettingsDocument parsed;
            try {
                parsed = SettingsFile.parse(SettingsDocument.withChecksum("cairn-settings 1\n" + text + "\n"))
                        .document();
            } catch (IllegalArgumentException e) {
                refused++;
                continue;
            }
            assertEquals(parsed, SettingsDocument.parse(parsed.encode()));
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
