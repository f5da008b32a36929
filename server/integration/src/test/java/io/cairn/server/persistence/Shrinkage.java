package io.cairn.server.persistence;

import java.util.List;

/**
 * A way to make nine tenths of some data garbage. In a command, {@code #} stands for the number of an element, and {@code $} for
 * its incompressible value. {@code KEPT} and {@code REMOVED} are numbers of elements.
 * A command that shrinks runs once, unless it names an element.
 */
record Shrinkage(int elementBytes, String fill, String shrink) {
    private static final int BLOB = 270_000;

    /** A filter stores only the bits of its items, however long they are, and needs several to take its 8,000 bytes. */
    private static final String FILTER = "BF.INSERT k# CAPACITY 10000 ERROR 1e-30 ITEMS a# b# c# d#";

    static final List<Shrinkage> ALL = List.of(
            new Shrinkage(300, "SET k# $", "DEL k#"),
            new Shrinkage(4000, "SET k# $", "UNLINK k#"),
            new Shrinkage(4000, "SET k# $", "SET k# short"),
            new Shrinkage(4000, "SET k# $", "PEXPIRE k# 2000"),
            new Shrinkage(4000, "SET k# $", "FLUSHDB"),
            new Shrinkage(100_000, "SET k# $", "SET k# short"),
            new Shrinkage(1500, "HSET k# f $", "HSET k# f short"),
            new Shrinkage(20_000, "HSET k f# $", "HSET k f# short"),
            new Shrinkage(20_000, "HSET k f# $", "HDEL k f#"),
            new Shrinkage(20_000, "HSET k f# $", "HPEXPIRE k 2000 FIELDS 1 f#"),
            new Shrinkage(4000, "HSET k f# $", "DEL k"),
            new Shrinkage(BLOB, "HSET k f# $", "HSET k f# short"),
            new Shrinkage(BLOB, "HSET k f# $", "HDEL k f#"),
            new Shrinkage(4000, "RPUSH k $", "LTRIM k REMOVED -1"),
            new Shrinkage(4000, "RPUSH k $", "RPOP k REMOVED"),
            new Shrinkage(20_000, "RPUSH k $", "LSET k # short"),
            new Shrinkage(60_000, "RPUSH k $", "LREM k 1 $"),
            new Shrinkage(4000, "RPUSH k $", "PEXPIRE k 2000"),
            new Shrinkage(500, "SADD k $", "SREM k $"),
            new Shrinkage(4000, "SADD k $", "SPOP k REMOVED"),
            new Shrinkage(4000, "SADD k $", "SINTERSTORE k k absent"),
            new Shrinkage(500, "ZADD k # $", "ZREM k $"),
            new Shrinkage(4000, "ZADD k # $", "ZPOPMIN k REMOVED"),
            new Shrinkage(4000, "ZADD k # $", "ZREMRANGEBYSCORE k 0 REMOVED"),
            new Shrinkage(4000, "ZADD k # $", "ZREMRANGEBYRANK k KEPT -1"),
            new Shrinkage(60_000, "XADD k #-1 f $", "XTRIM k MINID REMOVED"),
            new Shrinkage(1000, "XADD k #-1 f $", "XTRIM k MAXLEN KEPT"),
            new Shrinkage(4000, "XADD k #-1 f $", "XDEL k #-1"),
            new Shrinkage(BLOB, "XADD k #-1 f $", "XTRIM k MAXLEN KEPT"),
            new Shrinkage(4000, "JSON.SET k# . {\"f\":\"$\"}", "JSON.SET k# .f 0"),
            new Shrinkage(60_000, "JSON.SET k# . {\"f\":\"$\"}", "JSON.DEL k# .f"),
            new Shrinkage(60_000, "JSON.SET k# . [\"$\"]", "JSON.CLEAR k#"),
            new Shrinkage(60_000, "JSON.SET k# . [0,\"$\"]", "JSON.ARRTRIM k# . 0 0"),
            new Shrinkage(8000, FILTER, "DEL k#"),
            new Shrinkage(8000, FILTER, "PEXPIRE k# 2000"));

    boolean namesElements() {
        return shrink.contains("#") || shrink.contains("$");
    }
}
