package io.cairn.server.heap;

import io.cairn.server.heap.LargeDataset.Shape;
import java.util.List;

/**
 * What a {@link LargeDataset} contains, as commands with its placeholders.
 *
 * <p><i>Immutable.</i>
 */
enum LargeContent {
    STRING(
            "SET small 0123 ; SETRANGE page 25000 x ; SETRANGE medium 6000000 x",
            "APPEND big <i>",
            "",
            "STRLEN big ; GETRANGE big 0 10100 ; GETRANGE big 89989999 89990001 ; GETBIT big 90000000 ; GETRANGE out -5 -1"),
    KEYS("", "SET <i> v", "", "GET <50%>"),
    HASH("", "HSET big {i} <i>", "", "HLEN big ; HMGET big 1 2 3 6 n f 11999 {50%} ; HPEXPIRETIME big FIELDS 2 5 6"),
    FIELD_NAMES("", "HSET big <i> v", "", "HLEN big ; HMGET big <1> <2> <50%> ; HPEXPIRETIME big FIELDS 2 <3> <50%>"),
    HUGE_ITEMS("", "RPUSH big <i>", "", "LLEN big ; LINDEX big 0 ; LLEN out ; LINDEX out -1"),
    /** All items at odd indexes are equal. */
    LIST(
            "",
            "RPUSH big <even>",
            "",
            "LLEN big ; LRANGE big 0 40 ; LRANGE big -40 -1 ; LINDEX big {30%} ; LINDEX big {50%} ; LINDEX big {70%}"
                    + " ; LLEN out ; LRANGE out -3 -1"),
    SET("SADD small <50%> 1", "SADD big <i>", "", "SCARD big ; SMEMBERS small ; SCARD out ; SISMEMBER out <70%>"),
    /** As geohashes, the scores are places within a kilometre of each other. */
    ZSET(
            "ZADD small 1 <50%> 2 1",
            "ZADD big {i} <i>",
            "",
            "ZCARD big ; ZRANGE big 0 40 WITHSCORES ; ZRANGE big -40 -1 ; ZRANK big <97%> ; ZMSCORE big <30%> <50%>"
                    + " ; ZCARD out ; ZRANGE out -3 -1 WITHSCORES"),
    EQUAL_SCORES(
            "",
            "ZADD big 0 <i>",
            "",
            "ZCARD big ; ZRANGE big 0 2 ; ZRANK big <97%> ; ZSCORE big <50%> ; ZRANK big <50%>1500"),
    HUGE_MEMBERS("", "ZADD big {i} <i>", "", "ZCARD big ; ZRANGE big 0 0 ; EXISTS out"),
    /** All entries are pending for one consumer. */
    STREAM(
            "XGROUP CREATE big g 0 MKSTREAM ; XGROUP CREATE big unread 0",
            "XADD big {i}-1 f <i>",
            "XREADGROUP GROUP g c STREAMS big >",
            "XLEN big ; XRANGE big - + COUNT 9 ; XREVRANGE big + - COUNT 2 ; XPENDING big g ; XPENDING big unread"),
    CONSUMERS(
            "XADD big 1-1 f v ; XGROUP CREATE big g 0 ; XREADGROUP GROUP g c STREAMS big >",
            "XGROUP CREATECONSUMER big g <i>",
            "",
            "XINFO GROUPS big"),
    GROUPS("XADD big 1-1 f v", "XGROUP CREATE big <i> 0", "", "XRANGE big - + ; XPENDING big <50%>"),
    PRODUCERS("XADD big 1-1 f v ; XCFGSET big IDMP-DURATION 86400", "XADD big IDMP <i> m * f v", "", "XLEN big"),
    JSON_ARRAY(
            "JSON.SET big $ []",
            "JSON.ARRAPPEND big $ \"<i>\"",
            "",
            "JSON.ARRLEN big ; JSON.GET big $[0,5,6,7,{50%},-1]"),
    JSON_OBJECT(
            "JSON.SET big $ {}",
            "JSON.SET big $[\"<i>\"] 1",
            "",
            "JSON.OBJLEN big ; JSON.GET big $[\"<30%>\",\"<50%>\",\"new\"]"),
    BLOOM("BF.RESERVE big 0.01 100000000", "BF.ADD big {i}", "", "BF.INFO big ; BF.MEXISTS big a b 1 1-1");

    final String first;
    final String perElement;
    final String afterSome;

    /** Reads whose replies must be equal on all servers. */
    final String probes;

    LargeContent(String first, String perElement, String afterSome, String probes) {
        this.first = first;
        this.perElement = perElement;
        this.afterSome = afterSome;
        this.probes = "DBSIZE ; " + probes;
    }

    /** Returns whether Redis has the type without a module. */
    boolean isInRedis() {
        return this != JSON_ARRAY && this != JSON_OBJECT && this != BLOOM;
    }

    /** Returns the shapes of elements that make a difference. */
    List<Shape> shapes() {
        return switch (this) {
            case STRING, BLOOM -> List.of(Shape.LONG);
            case HUGE_MEMBERS, HUGE_ITEMS -> List.of(Shape.HUGE);
            case FIELD_NAMES -> List.of(Shape.PREFIXED);
            default -> List.of(Shape.LONG, Shape.SHORT, Shape.PREFIXED);
        };
    }
}
