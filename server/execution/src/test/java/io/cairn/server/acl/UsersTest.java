package io.cairn.server.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.PrivateFile;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how ACL users are loaded from files and saved to them. */
class UsersTest {
    /** What "secret" hashes to. */
    private static final String SECRET = "#2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";

    private static final CommandTable TABLE = new CommandTable(List.of(
            Command.of("get", 2, call -> Reply.OK)
                    .flags(Flag.READONLY)
                    .keys(KeySpec.one(1, KeySpec.Access.RO, KeySpec.Access.ACCESS))
                    .build(),
            Command.of("ping", 1, call -> Reply.OK).build()));

    @TempDir
    Path directory = Path.of("");

    private Configuration configuration = new Configuration();

    private Users load(String text) throws IOException {
        Path file = directory.resolve("redis.conf");
        Files.writeString(file, text);
        configuration = new Configuration();
        ConfigFile.load(configuration, file.toString(), "--dir", directory.toString());
        Users users = new Users(configuration, () -> TABLE);
        users.begin();
        return users;
    }

    private String refusal(String text) {
        return String.valueOf(
                assertThrows(ConfigException.class, () -> load(text)).getMessage());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static boolean takes(Users users, String password) {
        return users.login(bytes("default"), bytes(password)) != null;
    }

    private List<String> rewritten() throws IOException {
        ConfigFile.rewrite(configuration);
        return Files.readAllLines(directory.resolve("redis.conf")).stream()
                .filter(line -> line.matches("(user|requirepass) .*"))
                .toList();
    }

    /** Redis writes the password and, in another line, what it hashes to. */
    @Test
    void acceptsAPasswordThatARealServerWrote() throws IOException {
        String user = "user default on sanitize-payload " + SECRET + " ~* &* +@all";
        for (String file : List.of(user + "\nrequirepass secret\n", "requirepass secret\n" + user + "\n")) {
            load(file);
            assertEquals("secret", configuration.text(Directives.REQUIREPASS));
            assertEquals(List.of("requirepass secret"), rewritten());
        }
        for (String file : List.of(user, "requirepass old\n" + user)) {
            Users users = load(file);
            assertTrue(takes(users, "secret"));
            assertFalse(takes(users, "old"));
            assertEquals("", configuration.text(Directives.REQUIREPASS));
            assertEquals(List.of(user), rewritten());
            assertTrue(takes(load(user), "secret"));
        }
    }

    /** A real server would be open: whoever adds requirepass to a rewritten file means it. */
    @Test
    void requirepassOverridesNopass() throws IOException {
        for (String file : List.of(
                "user default on nopass ~* &* +@all\nrequirepass a",
                "requirepass a\nuser default on nopass ~* &* +@all")) {
            Users users = load(file);
            assertFalse(users.first().isOpen());
            assertTrue(takes(users, "a"));
            set("b");
            assertTrue(takes(users, "b"));
            assertFalse(takes(users, "a"));
            set("");
            assertTrue(users.first().isOpen());
        }
        Files.writeString(directory.resolve("users.acl"), "user default on nopass ~* &* +@all\n");
        Users users = load("aclfile users.acl\nrequirepass a");
        assertFalse(users.first().isOpen());
        users.load();
        assertFalse(users.first().isOpen());
        users.change(bytes("default"), List.of(bytes("nopass")));
        assertTrue(users.first().isOpen());
        assertEquals("", configuration.text(Directives.REQUIREPASS));
    }

    private Users restart() throws IOException {
        return load(Files.readString(directory.resolve("redis.conf")));
    }

    private static void changeDefault(Users users, String rules) {
        for (String rule : rules.split(" ", -1)) {
            users.change(bytes("default"), List.of(bytes(rule)));
        }
    }

    private static void assertOnlySecret(Users users) {
        assertEquals(
                List.of(true, false, false), List.of(takes(users, "secret"), takes(users, "old"), takes(users, "any")));
    }

    @ParameterizedTest
    @ValueSource(strings = {">secret <old", "<old >secret", "resetpass >other " + SECRET, ">any <old >secret <any"})
    void anAclFileThatReliesOnRequirepassKeepsItsSuccessor(String rules) throws IOException {
        Files.writeString(directory.resolve("secret.conf"), "requirepass old\n");
        for (String acl : List.of("", "user default on nopass ~* &* +@all\n")) {
            for (String lines :
                    List.of("requirepass old", "include secret.conf", "requirepass any\ninclude secret.conf")) {
                Files.writeString(directory.resolve("users.acl"), acl);
                Users users = load("aclfile users.acl\n" + lines + "\n");
                changeDefault(users, rules);
                users.load();
                assertOnlySecret(users);
                assertEquals(List.of("requirepass \"\""), rewritten());
                assertOnlySecret(restart());
            }
        }
    }

    @Test
    void aUserWithoutPasswordsStaysClosedUntilItIsOpenedOnPurpose() throws IOException {
        Files.writeString(directory.resolve("users.acl"), "");
        for (Consumer<Users> open :
                List.<Consumer<Users>>of(users -> changeDefault(users, "nopass"), users -> set(""))) {
            changeDefault(load("aclfile users.acl\nrequirepass old\n"), "<old");
            rewritten();
            Users users = restart();
            assertFalse(takes(users, "old"));
            open.accept(users);
            users.load();
            assertTrue(users.first().isOpen());
            assertEquals(List.of(), rewritten());
            assertTrue(restart().first().isOpen());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"requirepass old", "user default on >old ~* &* +@all"})
    void anIncludedFileDoesNotRestoreARevokedPassword(String included) throws IOException {
        Files.writeString(directory.resolve("secret.conf"), included);
        load("requirepass old\ninclude secret.conf\n");
        set("secret");
        rewritten();
        assertOnlySecret(restart());
    }

    @Test
    void aRewriteKeepsThePasswordThatOverridesAnIncludedFile() throws IOException {
        Files.writeString(directory.resolve("secret.conf"), "requirepass old\n");
        load("requirepass first\ninclude secret.conf\nrequirepass any\n");
        set("secret");
        assertEquals(List.of("requirepass secret"), rewritten());
        assertOnlySecret(restart());
    }

    @Test
    void anAclCommandDuringConfigSetDoesNotRemoveThePassword() throws IOException {
        Users users = load("requirepass old\n");
        configuration.follow(Directives.MAXCLIENTS, value -> users.change(bytes("app"), List.of(bytes("on"))));
        configuration.set(List.of(
                new Configuration.Change("requirepass", "secret"), new Configuration.Change("maxclients", "100")));
        assertOnlySecret(users);
        assertEquals("secret", configuration.text(Directives.REQUIREPASS));
    }

    @Test
    void refusesInvalidHashesWithoutRevealingThem() {
        String refusal = refusal("requirepass-hashes s3cret");
        assertTrue(refusal.startsWith("requirepass-hashes: ") && !refusal.contains("s3cret"), refusal);
    }

    @Test
    void aRewriteKeepsALastLineWithoutALineEnd() throws IOException {
        Files.writeString(directory.resolve("secret.conf"), "requirepass secret");
        load("include secret.conf");
        rewritten();
        assertEquals(
                "include secret.conf",
                Files.readAllLines(directory.resolve("redis.conf")).get(0));
    }

    private void set(String password) {
        configuration.set(List.of(new Configuration.Change("requirepass", password)));
    }

    @Test
    void namesTheInvalidLine() {
        String refusal = refusal("port 7000\nuser bob on nopass +nope\n");
        assertTrue(refusal.contains("redis.conf, line 2") && refusal.contains("'+nope'"), refusal);
        refusal = refusal("user bob on\nuser bob off\n");
        assertTrue(refusal.contains("line 2") && refusal.contains("Duplicate user"), refusal);
        refusal = refusal("user bob on (+get ~a");
        assertTrue(refusal.contains("line 1") && refusal.contains("Unmatched parenthesis"), refusal);
        assertTrue(refusal("user").contains("line 1"));
        assertTrue(refusal("user bob on\naclfile users.acl\n").contains("aclfile"));
        assertTrue(refusal("aclfile missing.acl").contains("missing.acl': No such file"));
    }

    @Test
    void readsTheFileHoweverItWasSaved() throws IOException {
        String text = "# users\r\n\r\nUSER jürgen ON >geheim \"~app:*\" +get\r  user\tbob on nopass '%R~x' (+get ~y)\n";
        Path file = directory.resolve("users.acl");
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            Files.write(file, ("\uFEFF" + text).getBytes(charset));
            Users users = load("aclfile users.acl");
            assertNotNull(users.login(bytes("jürgen"), bytes("geheim")));
            assertNull(users.login(bytes("jürgen"), bytes("")));
            assertEquals(
                    "on nopass sanitize-payload %R~x resetchannels -@all (~y resetchannels -@all +get)",
                    Objects.requireNonNull(users.find("bob")).user() + "");
        }
    }

    @Test
    void corruptFileLeavesTheCurrentUsersUnchanged() throws IOException {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "user bob on nopass +get\n");
        Users users = load("aclfile users.acl");
        Account bob = Objects.requireNonNull(users.find("bob"));
        for (String text : List.of(
                "user al on\nuser bob on +nope\n",
                "user al on\nbob on\n",
                "user al on\nuser al off",
                "user al on\nuser b (+get",
                "user al on\nuser \u201Cbob\u201D on",
                "user al on\nuser bob \"~a",
                "user al on\nuser bob ~a\u0000")) {
            Files.writeString(file, text);
            String reason = assertThrows(AclException.class, users::load).reason();
            assertTrue(reason.startsWith(file + ":2"), reason);
            assertEquals("on nopass sanitize-payload resetchannels -@all +get", bob.user() + "");
            assertNull(users.find("al"));
        }
        Files.delete(file);
        assertThrows(AclException.class, users::load);
        assertEquals(bob, users.find("bob"));
    }

    @Test
    void writesWhatItReads() throws IOException {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        Users users = load("aclfile users.acl");
        users.change(
                "bob\"s".getBytes(StandardCharsets.UTF_8),
                List.of(bytes("on"), bytes(">x"), new byte[] {'~', (byte) 0xFF, '\''}, bytes("+get")));
        String line = Objects.requireNonNull(users.find("bob\"s")).user() + "";
        users.save();
        users.load();
        assertEquals(line, Objects.requireNonNull(users.find("bob\"s")).user() + "");
        assertEquals("rw-r-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        Files.delete(file);
        users.save();
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));

        users = load("");
        users.change("bob\"s".getBytes(StandardCharsets.UTF_8), List.of(new byte[] {'~', (byte) 0xFF, '\''}));
        line = Objects.requireNonNull(users.find("bob\"s")).user() + "";
        String written = String.join("\n", rewritten());
        assertEquals(line, Objects.requireNonNull(load(written).find("bob\"s")).user() + "", written);
    }

    /** CONFIG REWRITE leaves included files as they are, and a line of theirs must not keep the next start from what it wrote. */
    @Test
    void lastDefinitionOfAUserWinsAcrossFiles() throws IOException {
        Files.writeString(directory.resolve("users.conf"), "user bob on nopass ~old +get\nuser al on nopass +get\n");
        Users users = load("include users.conf\n");
        users.change(bytes("bob"), List.of(bytes("resetkeys"), bytes("~new")));
        ConfigFile.rewrite(configuration);
        users = load(Files.readString(directory.resolve("redis.conf")));
        assertEquals(
                "on nopass sanitize-payload ~new resetchannels -@all +get",
                Objects.requireNonNull(users.find("bob")).user() + "");
        assertNotNull(users.find("al"));
    }

    @Test
    void namesWithSpecialCharactersRoundTrip() throws IOException {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "");
        Users users = load("aclfile users.acl");
        for (String name : List.of("", "\"x", "'y'", "\\")) {
            users.change(bytes(name), List.of(bytes("on"), bytes("~a\"b\\"), bytes("+get")));
            users.save();
            users.load();
            assertEquals(
                    "on sanitize-payload ~a\"b\\ resetchannels -@all +get",
                    Objects.requireNonNull(users.find(name), name).user() + "");
        }
        assertEquals(5, users.all().size());
    }

    /** Whoever forgets the sign before a password does not want to find it in the log. */
    @Test
    void doesNotRevealPossiblePasswords() throws IOException {
        for (String rule : List.of("s3cret", "<s3cret", "#s3cret", "!s3cret")) {
            String refusal = refusal("user bob on \"" + rule + "\" +get\n");
            assertTrue(refusal.contains("line 1") && !refusal.contains("s3cret"), refusal);
            Files.writeString(directory.resolve("users.acl"), "user bob on " + rule + " +get\n");
            refusal = refusal("aclfile users.acl");
            assertTrue(refusal.contains("users.acl:1") && !refusal.contains("s3cret"), refusal);
        }
    }

    /** ACL SETUSER runs on event loops, and ACL LOAD and SAVE do not. */
    @Test
    void slowFileDoesNotBlockUserChanges() throws Exception {
        Path file = Files.writeString(directory.resolve("users.acl"), "");
        Users users = load("aclfile users.acl");
        Thread saver = new Thread(users::save);
        Class<?> writing = PrivateFile.class; // which writes one file at a time
        synchronized (writing) {
            saver.start();
            Await.await("waits for the file", () -> saver.getState() == Thread.State.BLOCKED);
            users.change(bytes("bob"), List.of(bytes("on")));
        }
        saver.join();

        Files.delete(file);
        assertEquals(0, new ProcessBuilder("mkfifo", file.toString()).start().waitFor());
        Thread loader = new Thread(users::load);
        loader.start();
        try (OutputStream out = Files.newOutputStream(file)) { // opens when somebody reads
            users.change(bytes("al"), List.of(bytes("on")));
            out.write(bytes("user bob off\n"));
        }
        loader.join();
        assertNull(users.find("al"));
        assertEquals(
                "off sanitize-payload resetchannels -@all",
                Objects.requireNonNull(users.find("bob")).user() + "");
    }
}
