package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.acl.PasswordHash;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which passwords a node proves to a peer that has proved nothing yet, and which ones it accepts. */
class BusPasswordsTest {
    private final Configuration configuration = new Configuration();
    private final Users users = new Users(configuration, () -> new CommandTable(List.of()));
    private final BusPasswords passwords = new BusPasswords(configuration, users);

    BusPasswordsTest() {
        users.begin();
        for (String name : List.of("default", "operator", "replica", "next")) {
            change(name, "on", ">" + name);
        }
        set("masteruser", "replica");
        set("masterauth", "masterauth");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void change(String user, String... rules) {
        users.change(bytes(user), Stream.of(rules).map(BusPasswordsTest::bytes).toList());
    }

    private void set(String directive, String value) {
        configuration.set(List.of(new Configuration.Change(directive, value)));
    }

    private static List<String> hashes(String... words) {
        return Stream.of(words).map(word -> PasswordHash.of(bytes(word))).toList();
    }

    @Test
    void thePeerCannotChooseAnotherUser() {
        for (String named : List.of("replica", "default", "operator", "next", "")) {
            assertEquals(hashes("masterauth", "replica"), passwords.offered(named), named);
        }
        assertEquals(hashes("replica"), passwords.accepted());
    }

    @Test
    void theOtherUserCountsWhileItIsNamedAndEnabled() {
        set("cluster-bus-other-user", "next");
        assertEquals(hashes("masterauth", "next"), passwords.offered("next"));
        assertEquals(hashes("masterauth", "replica"), passwords.offered("operator"));
        assertEquals(hashes("replica", "next"), passwords.accepted());
        change("next", "off");
        assertEquals(hashes("masterauth"), passwords.offered("next"));
        assertEquals(hashes("replica"), passwords.accepted());
    }

    @Test
    void aDisabledReplicationUserClosesTheBus() {
        change("default", "nopass", "resetkeys");
        change("replica", "off");
        assertEquals(List.of(), passwords.offered("replica"));
        assertEquals(List.of(), passwords.accepted());
        assertTrue(passwords.areNeededByClients());
    }
}
