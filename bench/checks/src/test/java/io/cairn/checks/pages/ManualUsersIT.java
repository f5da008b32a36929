package io.cairn.checks.pages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Creates each user that the manual prints, and checks with ACL DRYRUN that it can do its job and no more. Key patterns
 * do not confine a command without keys, so each of those that a user may run must be listed here.
 */
class ManualUsersIT {
    private static final Pattern USER = Pattern.compile("(?m)(?:^ +user|`user|ACL SETUSER) (\\S+) (on [^`\\n]*)");
    private static final Set<String> ADMINISTRATORS = Set.of("default", "operator", "rescue");

    private static final String LOGIN = "auth hello quit reset";

    /** These affect only the client's own connection, or reveal no keys and no other clients. */
    private static final String HARMLESS = """
        asking client|caching client|capa client|getname client|getredir client|id client|import-source client|info
        client|no-touch client|reply client|setinfo client|setname client|trackinginfo command|count command|docs
        command|getkeys command|getkeysandflags command|info command|list dbsize echo ft._list lolwut ping readonly
        readwrite select wait waitaof
        """;

    /** These apply the key patterns to the prefixes of an index, or to the names that they return ({@code ConfinedUserIT}). */
    private static final String QUERIES =
            "client|tracking randomkey scan ft.aggregate ft.cursor ft.info ft.search ft.tagvals ";

    private static final String APPLICATION = """
        acl|cat acl|genpass acl|whoami cluster|countkeysinslot cluster|info cluster|keyslot cluster|links cluster|myid
        cluster|myshardid cluster|nodes cluster|shards cluster|slot-stats cluster|slots discard exec ft.aliasadd ft.aliasdel
        ft.aliasupdate ft.alter ft.create group|info group|myid group|nodes himport|discard himport|discardall
        himport|prepare memory|doctor memory|malloc-stats memory|stats multi punsubscribe script|exists script|load time
        unsubscribe unwatch
        """;

    /** @param job commands that the user must be able to run, separated by commas */
    private record Role(String job, String keyless) {}

    private static final Map<String, Role> ROLES = Map.of(
            "app",
                    new Role(
                            "set app:1 v,eval x 1 app:1,publish app:news x,multi,script load x,cluster shards",
                            HARMLESS + QUERIES + APPLICATION),
            "reports", new Role("get app:1,hgetall app:1,select 1,client setname x", HARMLESS + QUERIES),
            "export", new Role("restore app:1 0 x,rpush {1}x:app:1 v,rename {1}x:app:1 app:1", "ping select"),
            "tenant", new Role("export rdb", "export"),
            "replica", new Role("psync ? -1", "info ping psync replconf"),
            "prometheus", new Role("info", "info"),
            "status", new Role("info,slowlog get", "info slowlog|get"),
            "sentinel",
                    new Role(
                            "subscribe __sentinel__:hello,publish __sentinel__:hello x",
                            "client|kill client|setname config|rewrite exec info multi ping role script|kill slaveof"));

    @Test
    void usersGetNoMoreThanTheirNamesSay() throws IOException {
        Set<String> printed = new TreeSet<>();
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            for (String page : Manual.pages()) {
                for (MatchResult user : USER.matcher(Files.readString(Manual.ROOT.resolve(page)))
                        .results()
                        .toList()) {
                    String name = user.group(1);
                    client.succeed(
                            words("ACL SETUSER example reset " + user.group(2).replace("'", "")));
                    if (!ADMINISTRATORS.contains(name)) {
                        printed.add(name);
                        check(client, name, page);
                    }
                }
            }
        }
        assertEquals(new TreeSet<>(ROLES.keySet()), printed);
    }

    private static void check(RespClient client, String name, String page) throws IOException {
        String user = name + " in " + page;
        Role role = ROLES.get(name);
        assertNotNull(role, user + " needs a role in this test");
        for (String command : role.job().split(",", -1)) {
            assertTrue(mayRun(client, command), user + " needs " + command);
        }
        assertEquals(name.equals("app") || name.equals("export"), mayRun(client, "del app:1"), user);
        Set<String> allowed = new TreeSet<>();
        addAllowed(client, client.list("COMMAND"), allowed);
        allowed.removeAll(List.of((LOGIN + " " + role.keyless()).split("\\s+")));
        assertEquals(Set.of(), allowed, user + " may run too much");
        assertFalse(mayRun(client, "get other") || mayRun(client, "del other"), user);
    }

    /** Adds the commands without keys that the user may run with arguments that none of its patterns match. */
    private static void addAllowed(RespClient client, List<?> commands, Set<String> allowed) throws IOException {
        for (Object each : commands) {
            List<?> command = (List<?>) each;
            String name = new String((byte[]) command.get(0), StandardCharsets.UTF_8);
            List<?> keySpecs = (List<?>) command.get(8);
            List<?> subcommands = (List<?>) command.get(9);
            List<String> call = new ArrayList<>(List.of(name.split("\\|")));
            call.addAll(Collections.nCopies(Math.max(0, (int) Math.abs((Long) command.get(1)) - call.size()), "1"));
            if (!subcommands.isEmpty()) {
                addAllowed(client, subcommands, allowed);
            } else if (keySpecs.isEmpty() && !name.endsWith("|help") && mayRun(client, String.join(" ", call))) {
                allowed.add(name);
            }
        }
    }

    private static boolean mayRun(RespClient client, String command) throws IOException {
        return client.text(words("ACL DRYRUN example " + command)).equals("OK");
    }

    private static Object[] words(String line) {
        return line.strip().split(" +");
    }
}
