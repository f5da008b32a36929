package io.cairn.server.transactions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.differential.Peer;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Checks that WATCH treats the same commands as modifications as a real server does, whether or not they change data.
 */
final class WatchIT {
    /** What is there; the command. */
    private static final String CASES = """
            SET k v | SET k v
            SET k v | SET k v NX
            SET k v | SET k v KEEPTTL
            SET d v | SET k v XX
            SET k v | SETNX k v
            SET d v | SETNX k v
            SET k v | GETSET k v
            SET k v | GETDEL k
            SET d v | GETDEL k
            SET k v | GETEX k
            SET k v | GETEX k PERSIST
            SET k v EX 1000 | GETEX k PERSIST
            SET k v | GETEX k EX 1000
            SET k v | SETEX k 1000 v
            SET k v | APPEND k w
            SET k v | APPEND k ""
            SET d v | APPEND k ""
            SET k v | SETRANGE k 0 ""
            SET k v | SETRANGE k 0 v
            SET d v | SETRANGE k 0 ""
            SET d v | SETRANGE k 5 ""
            SET k 1 | INCRBY k 0
            SET k 1 | INCR k
            SET k 1 | DECRBY k 0
            SET k 1 | INCRBYFLOAT k 0
            SET k v | INCR k
            SET k v | MSET k v d v
            SET k v | MSETNX k v d v
            SET k a | SETBIT k 1 1
            SET k a | SETBIT k 0 0
            SET k a | SETBIT k 0 1
            SET k a | SETBIT k 100 0
            SET d a | SETBIT k 0 0
            SET k a | BITFIELD k GET u8 0
            SET k a | BITFIELD k SET u8 0 97
            SET k a | BITFIELD k INCRBY u8 0 0
            SET k a | BITFIELD k SET u8 0 98
            SET k a | BITFIELD k OVERFLOW FAIL SET u8 0 300
            SET k a | BITFIELD k OVERFLOW FAIL INCRBY u8 0 300
            SET d a | BITFIELD k GET u8 100
            SET d a | BITFIELD k SET u8 100 0
            SET k a | BITOP AND d k
            SET k a; SET d a | BITOP AND d k
            SET d a | BITOP AND d k
            SET x a | BITOP AND d k
            SET d v | DEL k
            SET k v | DEL k
            SET k v | UNLINK k d
            SET k v | TOUCH k
            SET d v | EXPIRE k 1000
            SET k v | EXPIRE k 1000
            SET k v EX 1000 | EXPIRE k 1000 NX
            SET k v EX 1000 | EXPIRE k 10 GT
            SET k v | EXPIRE k -1
            SET k v | PERSIST k
            SET k v EX 1000 | PERSIST k
            SET k v | RENAME k k
            SET k v | RENAME k d
            SET k v; SET d v | RENAMENX k d
            SET k v | RENAMENX k k
            SET k v | RENAMENX k d
            SET k v | MOVE k 1
            SET d v | MOVE k 1
            SET k v; SELECT 1; SET k v; SELECT 0 | MOVE k 1
            SET k v; SET d v | COPY k d
            SET k v; SET d v | COPY k d REPLACE
            SET k v | COPY k d
            SET d v | COPY k d REPLACE
            RPUSH k 1 2 | SORT k STORE d
            SET d v | SORT k STORE d
            SET x v | SORT k STORE d
            RPUSH k a | LPUSHX k b
            SET d v | LPUSHX k b
            RPUSH k a | RPUSH k b
            RPUSH k a | LPOP k 0
            RPUSH k a | LPOP k
            SET d v | LPOP k
            RPUSH k a | LREM k 0 b
            RPUSH k a | LREM k 0 a
            RPUSH k a b | LTRIM k 0 -1
            RPUSH k a b | LTRIM k 1 -1
            SET d v | LTRIM k 0 -1
            RPUSH k a | LSET k 0 a
            RPUSH k a | LSET k 5 a
            RPUSH k a | LINSERT k BEFORE b c
            RPUSH k a | LINSERT k BEFORE a c
            RPUSH k a | RPOPLPUSH k k
            RPUSH k a b | LMOVE k k LEFT LEFT
            RPUSH k a b | LMOVE k d LEFT LEFT
            SET x v | LMOVE k d LEFT LEFT
            RPUSH k a | LMPOP 2 d k LEFT
            SET x v | LMPOP 2 d k LEFT
            RPUSH k a | BLPOP d k 1
            RPUSH k a | BLMOVE k d LEFT LEFT 1
            SADD k a | SADD k a
            SADD k a | SADD k b
            SADD k a | SREM k b
            SADD k a | SREM k a
            SADD k a | SPOP k 0
            SADD k a | SPOP k
            SADD k a b c | SPOP k 2
            SADD k a b c | SPOP k 5
            SADD k a | SMOVE k d b
            SADD k a | SMOVE k d a
            SADD k a | SMOVE k k a
            SADD k a; SADD d a | SMOVE k d a
            SADD k a | SINTERSTORE d k x
            SADD k a; SADD d a | SINTERSTORE d k x
            SADD k a; SADD d a | SUNIONSTORE d k
            SADD k a | SDIFFSTORE k k
            SADD k a | SDIFFSTORE d k k
            HSET k f v | HSET k f v
            HSET k f v | HSET k g v
            HSET k f v | HMSET k f v
            HSET k f v | HSETNX k f w
            HSET k f v | HSETNX k g w
            HSET k f v | HDEL k g
            HSET k f v | HDEL k f
            HSET k f 1 | HINCRBY k f 0
            HSET k f 1 | HINCRBYFLOAT k f 0
            HSET k f v | HINCRBY k f 1
            ZADD k 1 a | ZADD k 1 a
            ZADD k 1 a | ZADD k CH 1 a
            ZADD k 1 a | ZADD k 2 a
            ZADD k 1 a | ZADD k XX 1 b
            ZADD k 1 a | ZADD k GT 0 a
            ZADD k 1 a | ZADD k NX 5 a
            SET d v | ZADD k XX 1 a
            ZADD k 1 a | ZINCRBY k 0 a
            ZADD k 1 a | ZINCRBY k 1 a
            ZADD k 1 a | ZADD k XX INCR 1 b
            ZADD k 1 a | ZREM k b
            ZADD k 1 a | ZREM k a
            ZADD k 1 a | ZREMRANGEBYSCORE k 5 6
            ZADD k 1 a | ZREMRANGEBYRANK k 5 6
            ZADD k 1 a | ZREMRANGEBYLEX k [b [c
            ZADD k 1 a | ZREMRANGEBYSCORE k 0 6
            ZADD k 1 a | ZPOPMIN k 0
            ZADD k 1 a | ZPOPMIN k
            ZADD k 1 a | ZMPOP 2 d k MIN
            ZADD k 1 a | BZPOPMAX d k 1
            ZADD k 1 a | ZRANGESTORE d k 5 6
            ZADD k 1 a; SET d v | ZRANGESTORE d k 5 6
            ZADD k 1 a | ZRANGESTORE d k 0 -1
            ZADD k 1 a | ZRANGESTORE k k 0 -1
            ZADD k 1 a | ZUNIONSTORE d 1 k
            ZADD k 1 a | ZINTERSTORE d 2 k x
            ZADD k 1 a; SET d v | ZINTERSTORE d 2 k x
            ZADD k 1 a | ZDIFFSTORE d 2 k k
            GEOADD k 1 1 a | GEOADD k 1 1 a
            GEOADD k 1 1 a | GEOADD k 1 2 a
            GEOADD k 1 1 a | GEOADD k XX 1 1 b
            GEOADD k 1 1 a | GEOSEARCHSTORE d k FROMLONLAT 1 1 BYRADIUS 1 km
            GEOADD k 1 1 a | GEOSEARCHSTORE d k FROMLONLAT 50 1 BYRADIUS 1 km
            GEOADD k 1 1 a; SET d v | GEOSEARCHSTORE d k FROMLONLAT 50 1 BYRADIUS 1 km
            GEOADD k 1 1 a; SET d v | GEORADIUS k 50 1 1 km STORE d
            PFADD k a | PFADD k a
            PFADD k a | PFADD k b
            PFADD k a | PFADD k
            SET d v | PFADD k
            PFADD k a | PFCOUNT k
            PFADD k a; PFCOUNT k | PFCOUNT k
            PFADD k a | PFMERGE d k
            PFADD k a | PFMERGE k k
            PFADD k a | PFMERGE k
            SET x v | PFMERGE d k
            XADD k 1-1 f v | XADD k 2-1 f v
            XADD k 5-1 f v | XADD k 2-1 f v
            SET d v | XADD k NOMKSTREAM 2-1 f v
            XADD k 1-1 f v | XDEL k 5-1
            XADD k 1-1 f v | XDEL k 1-1
            XADD k 1-1 f v | XTRIM k MAXLEN 5
            XADD k 1-1 f v | XTRIM k MAXLEN 0
            XADD k 1-1 f v | XSETID k 1-1
            XADD k 1-1 f v | XSETID k 5-1
            XADD k 1-1 f v | XSETID k 0-1
            XADD k 1-1 f v | XGROUP CREATE k g $
            SET d v | XGROUP CREATE k g $ MKSTREAM
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP CREATE k g $
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP DESTROY k g
            XADD k 1-1 f v | XGROUP DESTROY k g
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP SETID k g 0
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP SETID k g $
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP CREATECONSUMER k g c
            XADD k 1-1 f v; XGROUP CREATE k g $; XGROUP CREATECONSUMER k g c | XGROUP CREATECONSUMER k g c
            XADD k 1-1 f v; XGROUP CREATE k g $; XGROUP CREATECONSUMER k g c | XGROUP DELCONSUMER k g c
            XADD k 1-1 f v; XGROUP CREATE k g $ | XGROUP DELCONSUMER k g c
            XADD k 1-1 f v; XGROUP CREATE k g 0 | XREADGROUP GROUP g c STREAMS k >
            XADD k 1-1 f v; XGROUP CREATE k g 0 | XREADGROUP GROUP g c NOACK STREAMS k >
            XADD k 1-1 f v; XGROUP CREATE k g $ | XREADGROUP GROUP g c STREAMS k >
            XADD k 1-1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k > | XREADGROUP GROUP g c STREAMS k 0
            XADD k 1-1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k > | XACK k g 1-1
            XADD k 1-1 f v; XGROUP CREATE k g 0 | XACK k g 1-1
            XADD k 1-1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k > | XCLAIM k g d 0 1-1
            XADD k 1-1 f v; XGROUP CREATE k g 0 | XCLAIM k g d 0 1-1
            XADD k 1-1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k > | XAUTOCLAIM k g d 0 0
            XADD k 1-1 f v; XGROUP CREATE k g 0 | XAUTOCLAIM k g d 0 0
            SET x v | FLUSHALL
            SET k v | FLUSHALL
            SET k v | FLUSHDB
            SET k v | SWAPDB 0 1
            SET k v | SWAPDB 0 0
            SET x v | SWAPDB 0 1
            SET k v | SWAPDB 1 2
            SET k v | GET k
            SET k v | EVAL "redis.call('set', 'k', 'v')" 0
            SET k v | EVAL "return 1" 1 k
            SET x v | EVAL "redis.call('set', 'k', 'v') redis.call('del', 'k')" 0
            SET x v | EVAL "local c = redis.call c('select', 1) c('del', 'k') c('swapdb', 0, 1) c('select', 0) c('set', 'k', 'v')" 0
            SET x v | EVAL "local c = redis.call c('del', 'k') c('swapdb', 0, 1) c('select', 1) c('set', 'k', 'v')" 0
            """;

    @Test
    void abortsOnTheSameModificationsAsARealServer() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer onDisk = RunningServer.start();
                RunningServer inMemory = RunningServer.inMemory()) {
            String expected = play(peer.port());
            assertEquals(expected, play(onDisk.port()));
            assertEquals(expected, play(inMemory.port()));
        }
    }

    /** What had run out when it was watched was not there: nothing changes when it goes for good. In database 1, and then. */
    private static final String FLUSHES = """
            DEL k | FLUSHDB
            DEL k | FLUSHALL
            DEL k | SWAPDB 0 1
            SET k v | SWAPDB 0 1
            SET k v PX 1 | SWAPDB 0 1
            SET k v | FLUSHALL
            DEL k | DEL k
            DEL k | EVAL redis.call('set','k','v')redis.call('del','k') 0
            """;

    @Test
    void doesNotAbortForAlreadyExpiredKeys() throws Exception {
        try (Peer peer = Peer.start();
                RunningServer ours = RunningServer.inMemory()) {
            for (int i = 0; i < 5; i++) {
                assertEquals(flushed(peer.port()), flushed(ours.port()));
            }
        }
    }

    private static String flushed(int port) throws Exception {
        StringBuilder text = new StringBuilder();
        try (RawClient one = new RawClient(port);
                RawClient writer = new RawClient(port)) {
            for (String line : FLUSHES.lines().toList()) {
                String[] parts = line.split(" \\| ");
                for (String before : new String[] {"FLUSHALL", "SELECT 1", parts[0], "SELECT 0", "SET k v PX 1"}) {
                    writer.call(before.split(" "));
                }
                TimeUnit.MILLISECONDS.sleep(5);
                one.call("WATCH", "k");
                writer.call(parts[1].split(" "));
                text.append(line).append(" -> ").append(outcome(one)).append('\n');
            }
        }
        return text.toString();
    }

    private static String play(int port) throws IOException {
        StringBuilder text = new StringBuilder();
        try (RawClient one = new RawClient(port);
                RawClient other = new RawClient(port);
                RawClient writer = new RawClient(port)) {
            for (String line : CASES.lines().toList()) {
                int bar = line.indexOf(" | ");
                writer.send("FLUSHALL\r\n");
                writer.reply();
                for (String before : line.substring(0, bar).split("; ")) {
                    writer.send(before + "\r\n");
                    writer.reply();
                }
                one.call("WATCH", "k");
                other.call("WATCH", "d");
                writer.send(line.substring(bar + 3) + "\r\n");
                writer.reply();
                text.append(line)
                        .append(" -> k ")
                        .append(outcome(one))
                        .append(", d ")
                        .append(outcome(other))
                        .append('\n');
            }
        }
        return text.toString();
    }

    private static String outcome(RawClient client) throws IOException {
        client.call("MULTI");
        client.call("PING");
        return client.call("EXEC").startsWith("*1") ? "unmodified" : "modified";
    }
}
