package io.cairn.server.history;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Draws the requests of one round from an explicit list of commands. A round uses two or four keys and only some of the
 * {@link Feature features}, because a fault that needs a certain combination is rare when everything is mixed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Workload {
    /** What a round may include besides plain commands. */
    enum Feature {
        /** Each client writes one key and reads the other, so that no lock orders the clients. */
        OWN_KEYS,
        /** Only the first client writes, so that the others compete for keys without committing. */
        ONE_WRITER,
        LARGE_VALUES,
        TTL,
        FIELD_TTL,
        UNITS,
        WATCH,
        BLOCKING,
        DATABASES,
        CACHING,
        /** With WATCH, the table of watchers keeps changing between empty and not empty. */
        CHURN,
        FAILED_APPENDS,
        REPLICA
    }

    /**
     * The commands of a type. The first write creates a key, and the first read returns all of it. In a command, K and
     * L are the two keys in any order, V is a new value, M a member, N a small number and T a TTL.
     */
    enum Type {
        STRING(
                "SET K V, SET K V, SETNX K V, GETSET K V, GETDEL K, MSET K V L V",
                "GET K, GET K, MGET K L, STRLEN K",
                ""),
        LIST(
                "RPUSH K V, RPUSH K V, LPOP K, LMOVE K L LEFT RIGHT",
                "LRANGE K 0 -1, LLEN K, LINDEX K 0",
                "BLPOP K 0.02, BLMOVE K L LEFT RIGHT 0.02, BLMOVE K L LEFT RIGHT 0.02"),
        HASH("HMSET K M V M V, HDEL K M", "HGETALL K, HGET K M", ""),
        /** A hash whose fields have all expired still exists, also in Redis, so these keys get no generic commands. */
        FIELDS("HMSET K M V M V, HPEXPIRE K T FIELDS 1 M, HPEXPIRE K T FIELDS 1 M", "HGETALL K, HGET K M", ""),
        SET("SADD K M, SADD K M, SREM K M, SMOVE K L M, SUNIONSTORE K K L", "SMEMBERS K, SCARD K, SISMEMBER K M", ""),
        ZSET(
                "ZINCRBY K N M, ZINCRBY K N M, ZPOPMIN K",
                "ZRANGE K 0 -1 WITHSCORES, ZSCORE K M, ZRANK K M",
                "BZPOPMIN K 0.02"),
        STREAM("XADD K 1-* f V", "XRANGE K - +, XLEN K", "XREAD BLOCK 20 STREAMS K 1-N");

        private final List<String> writes;
        private final List<String> reads;
        private final List<String> blocking;

        Type(String writes, String reads, String blocking) {
            this.writes = split(writes);
            this.reads = split(reads);
            this.blocking = split(blocking);
        }

        private String key(int number) {
            return name().toLowerCase(Locale.ROOT) + ":" + number;
        }
    }

    private static final List<String> GENERIC = split("DEL K, EXISTS K, RENAME K L, COPY K L REPLACE");
    private static final List<String> TTLS = split("PEXPIRE K T, PEXPIRE K T, PEXPIRE K 600000, PERSIST K");
    private static final List<String> DATABASES = split("SWAPDB 0 1, SWAPDB 0 1, FLUSHDB, MOVE K O");
    /** These count expired keys, or hide them without a lock, so they are not used together with TTLs. */
    private static final List<String> KEYSPACE = split("DBSIZE, KEYS *");

    /** The features that interact most. A round has those of one theme, and each other one with a lower probability. */
    private static final List<Set<Feature>> THEMES = List.of(
            Set.of(),
            Set.of(Feature.OWN_KEYS),
            Set.of(Feature.OWN_KEYS, Feature.LARGE_VALUES, Feature.TTL),
            Set.of(Feature.LARGE_VALUES, Feature.ONE_WRITER),
            Set.of(Feature.FAILED_APPENDS),
            Set.of(Feature.TTL),
            Set.of(Feature.TTL, Feature.FIELD_TTL, Feature.UNITS),
            Set.of(Feature.WATCH, Feature.CHURN),
            Set.of(Feature.DATABASES, Feature.LARGE_VALUES, Feature.ONE_WRITER),
            Set.of(Feature.DATABASES, Feature.LARGE_VALUES),
            Set.of(Feature.CACHING, Feature.UNITS),
            Set.of(Feature.CACHING, Feature.BLOCKING),
            Set.of(Feature.CACHING, Feature.BLOCKING),
            Set.of(Feature.REPLICA));

    private final Random random;
    private final int tickMillis;
    private final Set<Feature> features = EnumSet.noneOf(Feature.class);
    private final List<Type> types;
    private int values;
    private int clients;

    /** Draws a round that has the required features, and some of the possible ones. A TTL is a few ticks. */
    Workload(Random random, Set<Feature> possible, Set<Feature> required, int tickMillis) {
        this.random = random;
        this.tickMillis = tickMillis;
        features.addAll(required.isEmpty() ? pick(THEMES) : required);
        possible.stream().filter(feature -> random.nextInt(10) == 0).forEach(features::add);
        features.retainAll(possible);
        List<Type> candidates = candidates();
        types = Stream.generate(() -> pick(candidates))
                .limit(random.nextInt(5) == 0 ? 2 : 1)
                .distinct()
                .toList();
    }

    private List<Type> candidates() {
        if (has(Feature.TTL) && has(Feature.FIELD_TTL) && !has(Feature.WATCH)) {
            return List.of(Type.FIELDS, Type.STRING);
        }
        return has(Feature.BLOCKING)
                ? List.of(Type.LIST, Type.LIST, Type.ZSET, Type.STREAM)
                : List.of(Type.STRING, Type.STRING, Type.LIST, Type.HASH, Type.SET, Type.ZSET, Type.STREAM);
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    List<String> keys() {
        return types.stream()
                .flatMap(type -> Stream.of(type.key(0), type.key(1)))
                .toList();
    }

    /** Draws the database of a client. */
    int db() {
        return has(Feature.DATABASES) && random.nextInt(4) == 0 ? 1 : 0;
    }

    /** Draws the writes that create some of the keys of a database. */
    List<Request> prepare(int db) {
        List<Request> requests = new ArrayList<>();
        for (Type type : types) {
            for (int i = random.nextInt(has(Feature.BLOCKING) ? 2 : 6); i > 0; i--) {
                requests.add(plain(db, type, type.writes.get(0)));
            }
            if (has(Feature.TTL)) {
                requests.add(plain(db, type, type == Type.FIELDS ? type.writes.get(1) : TTLS.get(0)));
            }
        }
        return requests;
    }

    /** Returns the reads of all keys of a database. */
    List<Request> readAll(int db) {
        return types.stream()
                .flatMap(type -> Stream.of(0, 1).map(key -> type.reads.get(0).replace(" K", " " + type.key(key))))
                .map(command -> Request.plain(db, command))
                .toList();
    }

    /** Draws the number of clients on the primary. */
    int clients() {
        return churns() ? 2 : has(Feature.ONE_WRITER) ? 6 : 2 + random.nextInt(5);
    }

    /** Whether other clients keep starting and ending the tracking of the first key. */
    boolean churns() {
        return has(Feature.CHURN) && has(Feature.WATCH);
    }

    /** Draws the pipelines of a client. It sends all requests of a pipeline before it reads the first reply. */
    List<List<Request>> pipelines(int db, boolean onReplica) {
        List<List<Request>> pipelines = new ArrayList<>();
        if (has(Feature.CACHING)) {
            pipelines.add(readAll(db));
        }
        int own = random.nextInt(2);
        boolean readsOnly = onReplica || (has(Feature.ONE_WRITER) && clients++ > 0);
        for (int i = churns() || has(Feature.ONE_WRITER) ? 10 : 1 + random.nextInt(has(Feature.CACHING) ? 2 : 4);
                i > 0;
                i--) {
            Type type = pick(types);
            if (!readsOnly && churns() && random.nextInt(4) > 0) {
                pipelines.add(List.of(
                        plain(db, type, "WATCH K", 0),
                        plain(db, type, type.writes.get(0), 0),
                        unit(Request.Form.MULTI, db, false)));
            } else if (!readsOnly && has(Feature.OWN_KEYS)) {
                pipelines.add(
                        List.of(plain(db, type, type.writes.get(0), own), plain(db, type, type.reads.get(0), 1 - own)));
            } else {
                pipelines.add(Stream.generate(() -> request(db, readsOnly))
                        .limit(1 + random.nextInt(4))
                        .toList());
            }
        }
        return pipelines;
    }

    private Request request(int db, boolean readsOnly) {
        Type type = pick(types);
        if (!readsOnly && has(Feature.BLOCKING) && !type.blocking.isEmpty() && random.nextInt(4) == 0) {
            return plain(db, type, pick(type.blocking));
        }
        if (!readsOnly && has(Feature.DATABASES) && random.nextInt(has(Feature.ONE_WRITER) ? 2 : 6) == 0) {
            return swapAndWrite(db, type);
        }
        if (!readsOnly && has(Feature.WATCH) && random.nextInt(3) == 0) {
            return random.nextBoolean() ? plain(db, type, "WATCH K") : unit(Request.Form.MULTI, db, false);
        }
        if (has(Feature.UNITS) && random.nextInt(3) == 0) {
            return unit(Request.Form.values()[1 + random.nextInt(3)], db, readsOnly);
        }
        return new Request(Request.Form.PLAIN, db, List.of(command(db, readsOnly)));
    }

    /** Gives the keys that leave a database values which they never had in it. */
    private Request swapAndWrite(int db, Type type) {
        String write = type.writes.get(0);
        return new Request(
                Request.Form.MULTI,
                db,
                Stream.of("SWAPDB 0 1", "SELECT O", write, write, write, "SELECT " + db)
                        .map(template -> fill(template, type, db))
                        .toList());
    }

    private Request unit(Request.Form form, int db, boolean readsOnly) {
        List<Command> commands = new ArrayList<>();
        int selected = db;
        for (int i = random.nextInt(4); i >= 0; i--) {
            if (has(Feature.DATABASES) && random.nextInt(4) == 0) {
                selected = 1 - selected;
                commands.add(Command.of("SELECT " + selected));
            }
            commands.add(command(selected, readsOnly));
        }
        if (selected != db) {
            commands.add(Command.of("SELECT " + db));
        }
        return new Request(form, db, commands);
    }

    private Command command(int db, boolean readsOnly) {
        Type type = pick(types);
        List<String> templates = readsOnly || random.nextBoolean() ? type.reads : type.writes;
        if (!has(Feature.TTL) && random.nextInt(20) == 0) {
            templates = KEYSPACE;
        } else if (!readsOnly && type != Type.FIELDS) {
            if (has(Feature.DATABASES) && random.nextInt(8) == 0) {
                templates = DATABASES;
            } else if (has(Feature.TTL) && random.nextInt(3) == 0) {
                templates = type == Type.STRING && random.nextInt(3) == 0 ? List.of("SET K V PX T") : TTLS;
            } else if (random.nextInt(8) == 0) {
                templates = GENERIC;
            }
        }
        return fill(pick(templates), type, db);
    }

    private Request plain(int db, Type type, String template) {
        return plain(db, type, template, random.nextInt(2));
    }

    private Request plain(int db, Type type, String template, int first) {
        return new Request(Request.Form.PLAIN, db, List.of(fill(template, type, db, first)));
    }

    private Command fill(String template, Type type, int db) {
        return fill(template, type, db, random.nextInt(2));
    }

    private Command fill(String template, Type type, int db, int first) {
        return new Command(Stream.of(template.split(" "))
                .map(word -> switch (word) {
                    case "K" -> type.key(first);
                    case "L" -> type.key(1 - first);
                    case "O" -> "" + (1 - db);
                    case "V" -> "v" + ++values + (has(Feature.LARGE_VALUES) ? pick(List.of("", "+", "++", "++")) : "");
                    case "M" ->
                        pick(has(Feature.LARGE_VALUES) ? List.of("a", "b+", "c+", "d++") : List.of("a", "b", "c"));
                    case "N" -> "" + (1 + random.nextInt(3));
                    case "1-N" -> "1-" + random.nextInt(3);
                    case "T" -> "" + tickMillis * (1 + random.nextInt(3));
                    default -> word;
                })
                .toList());
    }

    private <T> T pick(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    private static List<String> split(String commands) {
        return commands.isEmpty() ? List.of() : List.of(commands.split(", "));
    }

    @Override
    public String toString() {
        return features.toString();
    }
}
