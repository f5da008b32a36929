package io.cairn.server.rdb;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A data set with every kind of content, of which each server gets the part that it supports. */
final class EveryContent {
    /** Commands, one per line, and the peers that have them. Cairn has all. */
    private record Part(Set<PeerServer> peers, String commands) {}

    private static final List<Part> PARTS = List.of(
            new Part(EnumSet.allOf(PeerServer.class), """
                    SET @string text
                    SET @counter 17 EX 90000
                    SETRANGE @long 100000 x
                    SETBIT @bitmap 99 1
                    PFADD @visitors a b c
                    GEOADD @places 13.36 38.11 palermo
                    RPUSH @list a 1
                    SADD @integers 1 2
                    SADD @set a b
                    ZADD @zset 1.5 a -inf b
                    HSET @item title shoes vector AAAABBBB
                    XGROUP CREATE @empty g $ MKSTREAM
                    XADD @jobs 1-1 n 1
                    XADD @jobs 2-1 n 2
                    XADD @jobs 3-1 n 3
                    XADD @jobs 4-1 n 4
                    XGROUP CREATE @jobs g 0
                    XREADGROUP GROUP g worker COUNT 3 STREAMS @jobs >
                    XREADGROUP GROUP g worker STREAMS @jobs 0
                    XREADGROUP GROUP g idle STREAMS @empty >
                    XACK @jobs g 1-1
                    XDEL @jobs 1-1
                    SELECT 3
                    SET @elsewhere 1
                    SELECT 0
                    """),
            new Part(EnumSet.complementOf(EnumSet.of(PeerServer.INSTALLED, PeerServer.VALKEY_8_1)), """
                    HSET @user name ann token secret
                    HEXPIRE @user 90000 FIELDS 1 token
                    """),
            new Part(EnumSet.of(PeerServer.REDIS_8_6, PeerServer.REDIS_8_8), """
                    XADD @events 1-1 n 0
                    XCFGSET @events IDMP-DURATION 80000
                    XADD @events IDMP sensor first * n 1
                    """),
            new Part(EnumSet.of(PeerServer.REDIS_8_8), "XNACK @jobs g FAIL IDS 1 2-1"),
            new Part(Set.of(), """
                    JSON.SET @document $ {"title":"shoes","sizes":[41,42.5]}
                    BF.ADD @filter a
                    FT.CREATE @items PREFIX 1 @item SCHEMA title TEXT vector VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2
                    FT.CREATE @documents ON JSON PREFIX 1 @doc SCHEMA $.title AS title TAG
                    FT.ALIASADD @shop @items
                    """));

    private static final String LARGE_COLLECTIONS = """
            for i = 1, 600 do
              redis.call('rpush', ARGV[1] .. 'large:list', 'element ' .. i)
              redis.call('sadd', ARGV[1] .. 'large:set', 'member ' .. i)
              redis.call('zadd', ARGV[1] .. 'large:zset', i, 'member ' .. i)
              redis.call('hset', ARGV[1] .. 'large:hash', 'field ' .. i, i)
            end
            return 1
            """;

    private EveryContent() {}

    /** Writes the data to a peer, or to Cairn if that is null. All names begin with the prefix. */
    static void write(RespClient client, @Nullable PeerServer peer, String prefix) throws IOException {
        for (Part part : PARTS) {
            if (peer == null || part.peers().contains(peer)) {
                for (String line : part.commands().replace("@", prefix).lines().toList()) {
                    if (client.call((Object[]) line.split(" ")) instanceof RespClient.Failure failure) {
                        throw new AssertionError(line + ": " + failure.message());
                    }
                }
            }
        }
        client.succeed("EVAL", LARGE_COLLECTIONS, 0, prefix);
        client.succeed(
                "FUNCTION",
                "LOAD",
                "#!lua name=@lib\nredis.register_function('@f', function() return 1 end)".replace("@", prefix));
    }
}
