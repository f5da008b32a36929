package io.cairn.server.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ReplyComparison;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the replies and errors of ACL match those of a real server exactly. */
final class AclIT {
    /** What the installed server answers; later ones show some rules in another order. */
    private static final String LINES = """
            acl
            acl nope
            acl whoami
            acl users
            acl list
            acl getuser default
            acl getuser nobody
            acl cat nope
            acl cat a b
            acl cat transaction-
            acl genpass 0
            acl genpass 4097
            acl genpass x
            acl genpass 1 2
            acl dryrun default get a
            acl dryrun default get
            acl dryrun default nope
            acl dryrun default config
            acl dryrun default config get
            acl dryrun default config nope
            acl dryrun nobody get a
            acl load
            acl save
            acl log
            acl log -1
            acl log x
            acl log reset x
            acl deluser default
            acl deluser x default
            acl deluser x y
            acl setuser default
            acl setuser default on ~* &* +@all
            acl setuser default off on
            acl setuser default nopass foo
            acl setuser default <x
            acl setuser default !x
            acl setuser default #12
            acl setuser default >secret
            acl getuser default
            acl list
            config get requirepass-
            acl setuser default >secret
            acl setuser default >second #ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad
            acl getuser default
            auth second
            auth abc
            auth third
            acl setuser default <second
            auth second
            acl setuser default !ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad
            auth abc
            acl setuser default resetpass >other
            acl getuser default
            acl setuser default <secret
            acl setuser default nopass
            acl list
            config set requirepass again
            acl getuser default
            config set requirepass
            acl setuser bob on >pw ~app:* %R~ro:* %W~wo:* %rw~x &ch:* +get -@all +@read +select|0 +select|1
            acl getuser bob
            acl setuser bob reset
            acl getuser bob
            acl setuser bob +config|get +CONFIG|set +config
            acl setuser bob -config|set
            acl setuser bob %R~a* %W~a* ~b
            acl getuser bob
            acl setuser bob resetkeys ~* ~*
            acl setuser bob ~x
            acl setuser bob &* &x
            acl setuser bob (~z +get) ( +set %R~q )
            acl getuser bob
            acl list
            acl setuser bob (~z
            acl setuser bob (~z +get ) nonsense
            acl setuser bob (~z nope)
            acl setuser bob (on)
            acl setuser bob )
            acl setuser bob ()
            acl setuser bob clearselectors allcommands -get
            acl list
            acl setuser bob +nosuch
            acl setuser bob +@nosuch
            acl setuser bob +acl|nosuch
            acl setuser bob +ping|x|y
            acl setuser bob + -
            acl setuser bob -select|0
            acl setuser bob +get|
            acl setuser bob resetkeys %Q~a
            acl setuser bob resetkeys %
            acl setuser bob resetkeys %~a
            acl setuser bob resetkeys %RR~a
            acl setuser bob resetkeys %RW %R
            acl getuser bob
            command getkeys migrate 127.0.0.1 1  0 10 auth keys keys a
            command getkeys migrate 127.0.0.1 1  0 10 auth2 keys keys keys a keys
            command getkeys migrate 127.0.0.1 1 a 0 10 auth keys copy
            acl setuser bob ON AllKeys NoPass AllChannels
            acl getuser bob
            acl setuser bob > #x
            acl setuser bob !ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad
            acl setuser new nonsense
            acl getuser new
            acl users
            acl deluser bob new
            acl deluser bob
            config set acl-pubsub-default allchannels
            acl setuser bob (+get)
            acl getuser bob
            acl setuser bob reset
            acl getuser bob
            acl setuser
            acl getuser
            acl foo
            acl setuser default off
            acl list
            """;

    /** What both lines of later servers answer, which keep the order of rules and name the user. */
    private static final String LATER_LINES = """
            acl setuser bob +@read -get +get
            acl getuser bob
            acl setuser bob -@all +get|x +get|X +get|y +config|get|port
            acl setuser bob -@all +get|x +get|X +get|y
            acl getuser bob
            acl setuser bob +@write -@string +SET +@Write +get
            acl getuser bob
            acl setuser bob +@all +get -@read -@dangerous +config|get +@admin
            acl getuser bob
            acl setuser bob -get +@fast -config
            acl getuser bob
            acl setuser bob reset on nopass %R~r* %W~w* ~b* &c* +@all -config +config|get -select +select|0
            acl dryrun bob get w1
            acl dryrun bob set r1 x
            acl dryrun bob set w1 x get
            acl dryrun bob mget r1 b1 w1
            acl dryrun bob publish d x
            acl dryrun bob config set a b
            acl dryrun bob select 1
            acl dryrun bob select 0
            acl dryrun bob sort b1 store r1
            auth bob x
            acl whoami
            get r1
            get w1
            exists w1
            type x
            set r1 x
            bitfield w1 get u1 0
            object encoding w1
            publish c1 x
            publish d1 x
            spublish d1 x
            subscribe c1 d1
            psubscribe c
            select 1
            select 0
            config set port 1
            config get nosuch
            config nosuch
            get
            sort b1 by w*
            sort b1 by nosort get #
            sort b1 by nosort
            sort b1 store r1
            restore r1 0 x
            migrate 127.0.0.1 1 r1 0 10
            watch x
            multi
            get x
            exec
            multi
            get r1
            publish c1 x
            exec
            eval return(1) 1 x
            eval return(redis.pcall('get','x')) 0
            eval return(redis.pcall('get','r1')) 0
            eval return(redis.pcall('select','1')) 0
            eval return(redis.pcall('publish','d','x')) 0
            eval return(redis.acl_check_cmd('get','x')) 0
            eval return(redis.acl_check_cmd('get','r1')) 0
            acl setuser bob resetkeys ~app:*
            get app:1
            get r1
            acl setuser bob (+get ~q) (+mget ~m1 ~m2) (+mget ~m3)
            get q
            set q 1
            mget m1 m2
            mget m1 m3
            client no-touch on
            acl setuser bob -@all
            ping
            acl list
            auth default x
            reset
            acl whoami
            """;

    @TempDir
    Path directory;

    @Test
    void answersAsARealServerDoes() throws IOException {
        for (String protocol : new String[] {"2", "3"}) {
            try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                    RunningServer ours = RunningServer.inMemory();
                    RawClient mine = ours.connect();
                    RawClient theirs = new RawClient(redis.port())) {
                mine.call("HELLO", protocol);
                theirs.call("HELLO", protocol);
                ReplyComparison.answer(theirs, mine, LINES);
            }
        }
    }

    @Test
    void answersAsLaterServersDo() throws IOException {
        for (PeerServer peer : new PeerServer[] {PeerServer.REDIS_8_6, PeerServer.VALKEY_9_1}) {
            try (RedisProcess redis = RedisProcess.start(peer.program(), directory);
                    RunningServer ours = RunningServer.inMemory();
                    RawClient mine = ours.connect();
                    RawClient theirs = new RawClient(redis.port())) {
                ReplyComparison.answer(theirs, mine, LATER_LINES, AclIT::masked);
            }
        }
    }

    @Test
    void helloAuthenticatesOnceAfterAllOptionsAreParsed() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            ReplyComparison.answer(theirs, mine, """
                    acl setuser bob on >right +@all
                    hello 2 auth bob right nonsense
                    acl whoami
                    hello 2 auth bob right auth bob wrong setname a
                    acl whoami
                    client getname
                    hello 2 auth bob wrong auth bob right
                    acl whoami
                    client setinfo LIB-NAME a\tb
                    """, reply -> reply.contains("modules") ? "greeting" : reply);
        }
    }

    /** A set of rights that allows all keys to be read does not serve a call that another set allows. */
    @Test
    void sortReadsOtherKeysIfOneSelectorAllowsTheWholeCall() throws IOException {
        for (PeerServer peer : new PeerServer[] {PeerServer.REDIS_8_6, PeerServer.VALKEY_9_1}) {
            try (RedisProcess redis = RedisProcess.start(peer.program(), directory);
                    RunningServer ours = RunningServer.inMemory();
                    RawClient mine = ours.connect();
                    RawClient theirs = new RawClient(redis.port())) {
                ReplyComparison.answer(theirs, mine, """
                        acl setuser bob on nopass (+sort %R~* %W~x) (+sort ~src ~dst)
                        acl setuser al on nopass +sort|src %R~*
                        rpush src 2 1
                        auth bob x
                        sort src by w* store dst
                        sort src by w* store x
                        sort src by w*
                        sort src get w*
                        sort src get w* store dst
                        sort src store dst
                        auth al x
                        sort src by w*
                        sort dst by w*
                        """);
            }
        }
    }

    /** They disagree on whether the treatment of payloads is shown; and one of them has rights to databases. */
    private static String masked(String reply) {
        return reply.replaceAll("\\$\\d+\r\n", "")
                .replaceAll("sanitize-payload( |\r\n)", "")
                .replace("databases\r\nalldbs\r\n", "")
                .replaceAll("\\*\\d+\r\n", "");
    }

    /** Compared with Valkey, since Redis 8.6 omits the reply to a failed AUTH from the reply of EXEC. */
    @Test
    void failedLoginsAreLogged() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            ReplyComparison.answer(theirs, mine, """
                    auth nobody x
                    acl log
                    hello 3 auth nobody x
                    auth nobody y
                    multi
                    auth nobody x
                    exec
                    auth somebody x
                    acl log
                    acl log 1
                    acl log reset
                    acl log
                    """, AclIT::anyClient);
            theirs.await("stats", "acl_access_denied_auth:5");
            mine.await("stats", "acl_access_denied_auth:5");
        }
    }

    @Test
    void deniedCommandsAreLogged() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            ReplyComparison.answer(theirs, mine, """
                    acl setuser bob on nopass ~k resetchannels &c +@all -set
                    auth bob x
                    set a b
                    config set x y
                    get a
                    get a
                    publish d x
                    multi
                    get a
                    discard
                    eval return(redis.pcall('get','a')) 0
                    auth default x
                    acl log
                    config set acllog-max-len 2
                    auth nobody x
                    acl log
                    config set acllog-max-len 0
                    auth nobody y
                    acl log
                    """, AclIT::anyClient);
            for (String figure : new String[] {"auth:2", "cmd:1", "key:4", "channel:1"}) {
                theirs.await("stats", "acl_access_denied_" + figure);
                mine.await("stats", "acl_access_denied_" + figure);
            }
        }
    }

    /** Keeps only the command and the user of a client's description. */
    private static String anyClient(String reply) {
        return reply.replaceAll("\\d+\\r\\nid=.* (cmd=\\S+ user=\\S+) .*", "$1")
                .replaceAll("(,|\\$\\d+\r\n)\\d(\\.\\d+)?\r\n", "AGE")
                .replaceAll("\\d{13}", "TIME");
    }

    /** A health check's, as an operator for Redis writes it, and Sentinel's. */
    @Test
    void healthCheckAndSentinelUsersRunTheirPermittedCommands() throws IOException {
        String[] users =
                ("--requirepass secret --user pinger -@all +ping on >pingpass --user watch on >eye &* +multi +exec +subscribe"
                                + " +publish +info +role +config|rewrite +client|setname +client|kill +script|kill --user gone off >x")
                        .split(" ");
        try (RedisProcess redis = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory, users);
                RunningServer ours = RunningServer.inMemory(users);
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            ReplyComparison.answer(theirs, mine, """
                auth pinger wrong
                ping
                auth pinger pingpass
                ping
                get a
                get
                nosuch a
                config get port
                multi
                publish a b
                eval "return 1" 0
                acl whoami
                select 1
                auth gone x
                auth watch eye
                client setname a
                client list
                publish a b
                subscribe a
                ping
                unsubscribe a
                multi
                get a
                exec
                multi
                publish a b
                exec
                eval "return redis.call('get', 'a')" 0
                set a b
                reset
                ping
                auth secret
                acl users
                acl dryrun pinger ping
                acl dryrun pinger get a
                set a b
                """);
        }
    }

    /** Where they differ from a real server: no password that is none any more stays in requirepass, and none gets there. */
    @Test
    void requirepassDoesNotShowARemovedPassword() throws IOException {
        try (RunningServer ours = RunningServer.inMemory("--requirepass", "secret");
                RawClient mine = ours.connect()) {
            mine.call("AUTH", "secret");
            mine.call("ACL", "SETUSER", "default", ">other");
            assertEquals("*2\r\n$11\r\nrequirepass\r\n$6\r\nsecret\r\n", mine.call("CONFIG", "GET", "requirepass"));
            mine.call("ACL", "SETUSER", "default", "<secret");
            assertEquals("*2\r\n$11\r\nrequirepass\r\n$0\r\n\r\n", mine.call("CONFIG", "GET", "requirepass"));
            assertEquals("+OK\r\n", mine.call("AUTH", "other"));
            assertEquals(65, mine.call("ACL", "GENPASS").split("\r\n")[1].length() + 1);
            assertEquals("$2", mine.call("ACL", "GENPASS", "5").split("\r\n")[0]);
            assertTrue(mine.call("ACL", "CAT", "transaction").contains("\r\nexec\r\n"));
        }
    }
}
