package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Sends random transactions to Redis, and to a primary that spills after almost every command. Their replies and data must
 * be equal, also on a replica and after a crash.
 */
class SpillModelIT {
    private static final Program SPILLING = Program.CAIRN.withOptions("-Dcairn.spill.bytes=1500");
    private static final int KEYS = 3;
    private static final int ROUNDS = Tier.choose(4, 20);

    /** In a template, # is the number of a key, ? a number, ~ a rank, @ one of a few items, _ a space, and {} repeats its content. */
    private static final List<String> WRITES = List.of(
            "ZADD z# {? m?}",
            "ZADD z# {? m?}",
            "ZADD z# {? ?@}",
            "ZREMRANGEBYSCORE z# ? ?",
            "ZREMRANGEBYRANK z# ~ ~",
            "ZPOPMIN z# 3",
            "ZRANK z# m?",
            "ZREVRANGE z# 0 5",
            "ZADD a# {0 m?}",
            "ZREMRANGEBYLEX a# [m? (m?",
            "ZUNIONSTORE z# 2 z# a#",
            "RPUSH l# {@}",
            "LPUSH l# {?}",
            "LTRIM l# ? -?",
            "LTRIM l# 7 -40",
            "LREM l# ~ @",
            "LREM l# 0 ?",
            "LINSERT l# BEFORE ? @",
            "LINSERT l# AFTER ? @",
            "LMOVE l# l# LEFT RIGHT",
            "EVAL for_i=1,150_do_redis.call('XADD',KEYS[1],'1-*','f',i)_end 1 x#",
            "XADD x# MAXLEN ? 1-* f @",
            "XTRIM x# MINID 1-? DELREF",
            "XTRIM x# MAXLEN # ACKED",
            "XGROUP CREATE x# g 0 MKSTREAM",
            "XGROUP CREATE x# g 0 MKSTREAM",
            "XREADGROUP GROUP g c# COUNT 90 STREAMS x# >",
            "XGROUP DELCONSUMER x# g c#",
            "XGROUP DESTROY x# g",
            "HSET h# f# @",
            "HINCRBY h# n 1",
            "HDEL h# f#",
            "SET s# @",
            "APPEND s# @",
            "STRLEN s#",
            "GETDEL s#",
            "PEXPIREAT s# 9999999999?",
            "PERSIST s#",
            "INCR h#",
            "RENAME s# s#",
            "RENAME h# h#",
            "RENAME z# z#",
            "COPY l# l# REPLACE",
            "DEL l# h#",
            "MOVE s# 1",
            "DBSIZE",
            "KEYS s#",
            "SWAPDB 1 2");

    private static final List<String> READS = List.of(
            "ZRANGE z# 0 -1 WITHSCORES",
            "ZRANGE a# 0 -1",
            "LRANGE l# 0 -1",
            "XRANGE x# - +",
            "XPENDING x# g",
            "HMGET h# f0 f1 f2 n",
            "GET s#",
            "PEXPIRETIME s#",
            "DBSIZE");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Seeded(runs = 5)
    void spillingChangesNoResult(long seed) throws Exception {
        Random random = new Random(seed);
        Node redis = testbed.add(Program.peer(PeerServer.REDIS_8_6)).start();
        Node primary = testbed.add(SPILLING, "--maxdisk", "1gb").start();
        Node replica = testbed.add(SPILLING).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        try (RespClient expected = redis.connect();
                RespClient actual = primary.connect()) {
            for (int round = 0; round < ROUNDS; round++) {
                List<String> commands = Stream.generate(() -> expand(WRITES.get(random.nextInt(WRITES.size())), random))
                        .limit(60)
                        .toList();
                List<Object> ofRedis = transaction(expected, commands);
                List<Object> ofCairn = transaction(actual, commands);
                for (int i = 0; i < commands.size(); i++) {
                    assertEquals(Endpoint.format(ofRedis.get(i)), Endpoint.format(ofCairn.get(i)), commands.get(i));
                }
                assertSameData(redis, primary);
            }
        }
        Await.awaitInSync(primary::info, replica::info);
        assertSameData(redis, replica);
        for (Node node : List.of(primary, replica)) {
            node.awaitReply("spilled_writes:" + ROUNDS, "INFO", "stats");
        }
        primary.kill();
        assertSameData(redis, primary.start());
        primary.stop();
        DirectoryHealth.require(primary.directory());
    }

    private static String expand(String template, Random random) {
        String repeated = Pattern.compile(" \\{(.*)}")
                .matcher(template)
                .replaceAll(group -> (" " + group.group(1)).repeat(1 + random.nextInt(400)));
        return Pattern.compile("[#?~@]").matcher(repeated).replaceAll(mark -> switch (mark.group()) {
            case "#" -> Integer.toString(random.nextInt(KEYS));
            case "?" -> Integer.toString(100 + random.nextInt(900));
            case "~" -> Integer.toString(random.nextInt(200) - 100);
            default -> "v".repeat(List.of(1, 2, 70, 300, 500, 1100).get(random.nextInt(6)));
        });
    }

    private static List<Object> transaction(RespClient client, List<String> commands) throws IOException {
        client.succeed("MULTI");
        for (String command : commands) {
            client.succeed(Stream.of(command.split(" "))
                    .map(word -> word.replace('_', ' '))
                    .toArray());
        }
        return client.list("EXEC");
    }

    private static void assertSameData(Node expected, Node actual) throws IOException {
        for (String read : READS) {
            for (int key = 0; key < KEYS; key++) {
                Object[] command = read.replace("#", Integer.toString(key)).split(" ");
                assertEquals(expected.reply(command), actual.reply(command), Arrays.toString(command));
            }
        }
    }
}
