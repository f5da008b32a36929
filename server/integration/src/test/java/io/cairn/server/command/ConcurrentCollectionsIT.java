package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;

/**
 * Checks that concurrent clients get the same replies as from a real server despite cache evictions, disk reads, waits
 * and rollbacks. Each client has its own small and large collections, another client reads and copies all of them, and
 * the caches hold only part of the data.
 */
final class ConcurrentCollectionsIT {
    private static final int CLIENTS = 3;
    private static final int ROUNDS = 100;
    private static final int MAX_COMMANDS = 60;
    private static final String[] SMALL_CACHES = {
        "--rocksdb-row-cache-bytes", "1mb", "--rocksdb-block-cache-bytes", "4mb", "--rocksdb-write-buffer-bytes", "1mb"
    };

    @Seeded(runs = 1, longRuns = 50)
    void answersEachClientAsARealServerDoes(long seed) throws Exception {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start(SMALL_CACHES)) {
            play(peer, server, seed);
        }
    }

    @Seeded(runs = 1, longRuns = 50)
    @Tag("full")
    void answersEachClientAsARealServerDoesWithDiskWaits(long seed) throws Exception {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start(SMALL_CACHES)) {
            WouldBlockStore.install(server.context(), new Random(seed), 500);
            play(peer, server, seed);
        }
    }

    private static void play(Peer peer, RunningServer server, long seed) throws Exception {
        AtomicBoolean over = new AtomicBoolean();
        FutureTask<Void> reader = start(() -> readAll(server, new Random(seed), over));
        List<FutureTask<Void>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            String name = "c" + i;
            clients.add(start(() -> {
                try (Player player = new Player(server.port(), peer.port(), name, new Random(seed + name.hashCode()))) {
                    player.play();
                }
                return null;
            }));
        }
        try {
            for (FutureTask<Void> client : clients) {
                client.get();
            }
        } finally {
            over.set(true);
        }
        reader.get();
    }

    private static FutureTask<Void> start(Callable<Void> work) {
        FutureTask<Void> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "client");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    /** Wants the keys of all, several at a time. */
    private static Void readAll(RunningServer server, Random random, AtomicBoolean over) throws IOException {
        try (RemoteSubject client = new RemoteSubject(server.port())) {
            while (!over.get()) {
                List<String[]> commands = new ArrayList<>();
                for (int i = random.nextInt(20); i >= 0; i--) {
                    char type = "slhz".charAt(random.nextInt(4));
                    String one = Player.key("c" + random.nextInt(CLIENTS), type, random);
                    String other = Player.key("c" + random.nextInt(CLIENTS), type, random);
                    commands.add(
                            switch (random.nextInt(4)) {
                                case 0 -> new String[] {"COPY", one, "copy" + random.nextInt(3), "REPLACE"};
                                case 1 -> new String[] {"SUNIONSTORE", "union", one, other};
                                case 2 -> new String[] {"ZUNIONSTORE", "union", "2", one, other};
                                default -> new String[] {"DUMP", one};
                            });
                }
                client.pipeline(commands);
            }
        }
        return null;
    }

    /** One client, and the same client of a real server. */
    private static final class Player implements AutoCloseable {
        private static final int KEYS = 3;
        private static final int HISTORY = 60;

        private final RemoteSubject ours;
        private final RemoteSubject theirs;
        private final String name;
        private final Random random;
        private final List<String> history = new ArrayList<>();

        Player(int port, int peer, String name, Random random) throws IOException {
            this.ours = new RemoteSubject(port);
            this.theirs = new RemoteSubject(peer);
            this.name = name;
            this.random = random;
        }

        static String key(String name, char type, Random random) {
            return name + ":" + type + random.nextInt(KEYS);
        }

        void play() {
            for (int round = 0; round < ROUNDS; round++) {
                List<String[]> commands = new ArrayList<>();
                for (int left = 1 + random.nextInt(MAX_COMMANDS); left > 0; left--) {
                    commands.add(drawn());
                }
                switch (random.nextInt(8)) {
                    case 0 -> {
                        commands.add(0, new String[] {"MULTI"});
                        commands.add(new String[] {"DISCARD"});
                        ours.pipeline(commands);
                    }
                    case 1, 2 -> {
                        List<String[]> framed = new ArrayList<>(commands);
                        framed.add(0, new String[] {"MULTI"});
                        framed.add(new String[] {"EXEC"});
                        Object answers = ours.pipeline(framed).get(framed.size() - 1);
                        compare(commands, (List<?>) answers);
                    }
                    default -> compare(commands, ours.pipeline(commands));
                }
            }
            for (int key = 0; key < KEYS; key++) {
                compare(List.of(
                        new String[] {"SORT", name + ":s" + key, "ALPHA"},
                        new String[] {"LRANGE", name + ":l" + key, "0", "-1"},
                        new String[] {"SORT", name + ":h" + key, "ALPHA"}, // an error that tells whether it is there
                        new String[] {"ZRANGE", name + ":z" + key, "0", "-1", "WITHSCORES"}));
            }
        }

        private void compare(List<String[]> commands) {
            compare(commands, ours.pipeline(commands));
        }

        private void compare(List<String[]> commands, List<?> answers) {
            for (int i = 0; i < commands.size(); i++) {
                String[] words = commands.get(i);
                history.add(String.join(" ", words));
                if (history.size() > HISTORY) {
                    history.remove(0);
                }
                Object answer = answers.get(i);
                switch (words[0]) {
                    case "SPOP" -> had(answer, words[1], "SREM");
                    case "SRANDMEMBER" -> had(answer, words[1], "SMISMEMBER");
                    case "HRANDFIELD" -> told(answer, words[1], "HMGET");
                    case "ZRANDMEMBER" -> told(answer, words[1], "ZMSCORE");
                    default -> agree(theirs.call(words), answer);
                }
            }
        }

        private void agree(Object expected, Object answer) {
            assertEquals(expected, answer, () -> "after\n" + String.join("\n", history));
        }

        /** Members that were drawn: as many as there are, up to the ten that were asked for, and all of them the set's. */
        private void had(Object answer, String key, String command) {
            List<?> members = (List<?>) answer;
            long count = Math.min(10, (Long) theirs.call("SCARD", key));
            agree(count, members.stream().distinct().count());
            if (count > 0) {
                Object found = theirs.call(naming(command, key, members, 1));
                agree(
                        command.equals("SREM")
                                ? count
                                : members.stream().map(member -> 1L).toList(),
                        found);
            }
        }

        /** Elements that were drawn with what they have. */
        private void told(Object answer, String key, String command) {
            List<?> pairs = (List<?>) answer;
            long count = Math.min(10, (Long) theirs.call(command.equals("HMGET") ? "HLEN" : "ZCARD", key));
            agree(2 * count, (long) pairs.size());
            if (count > 0) {
                List<Object> had = new ArrayList<>();
                for (int i = 1; i < pairs.size(); i += 2) {
                    had.add(pairs.get(i));
                }
                agree(theirs.call(naming(command, key, pairs, 2)), had);
            }
        }

        private static String[] naming(String command, String key, List<?> items, int step) {
            List<String> words = new ArrayList<>(List.of(command, key));
            for (int i = 0; i < items.size(); i += step) {
                words.add(((String) items.get(i)).substring(1));
            }
            return words.toArray(String[]::new);
        }

        // ---- what is drawn

        private String[] drawn() {
            char type = "slhz".charAt(random.nextInt(4));
            int number = random.nextInt(KEYS);
            String key = name + ":" + type + number;
            int span = number == 0 ? 300 : 12_000;
            if (random.nextInt(400) == 0) {
                return new String[] {random.nextBoolean() ? "RENAME" : "DEL", key, key(name, type, random)};
            }
            return switch (type) {
                case 's' -> ofSet(key, span);
                case 'l' -> ofList(key, span);
                case 'h' -> ofHash(key, span);
                default -> ofSortedSet(key, span);
            };
        }

        private int some() {
            return 1 + random.nextInt(random.nextInt(20) == 0 ? 400 : 8);
        }

        /** One of {@code span} elements; a few are too long for a row's key. */
        private String element(int span) {
            int number = random.nextInt(span);
            return (number % 50 == 0 ? "long".repeat(256) : "e") + number;
        }

        private String value() {
            return "v".repeat(random.nextInt(100) == 0 ? 3000 : random.nextInt(30)) + random.nextInt(100);
        }

        private String score() {
            return Integer.toString(random.nextInt(1000));
        }

        private String index(int span) {
            return Integer.toString(random.nextInt(span) - span / 2);
        }

        private interface Word {
            String next();
        }

        /** The words, and behind them each of the others so many times. */
        private static String[] with(String[] words, int times, Word... more) {
            List<String> all = new ArrayList<>(List.of(words));
            for (int i = 0; i < times; i++) {
                for (Word word : more) {
                    all.add(word.next());
                }
            }
            return all.toArray(String[]::new);
        }

        private static String[] words(String... words) {
            return words;
        }

        private String[] ofSet(String key, int span) {
            return switch (random.nextInt(9)) {
                case 0, 1, 2 -> with(words("SADD", key), some(), () -> element(span));
                case 3 -> with(words("SREM", key), some(), () -> element(span));
                case 4 -> with(words("SMISMEMBER", key), some(), () -> element(span));
                case 5 -> words("SPOP", key, "10");
                case 6 -> words("SRANDMEMBER", key, "10");
                case 7 -> words("SMOVE", key, key(name, 's', random), element(span));
                default -> words("SINTERCARD", "2", key, key(name, 's', random));
            };
        }

        private String[] ofList(String key, int span) {
            return switch (random.nextInt(10)) {
                case 0, 1, 2 -> with(words(random.nextBoolean() ? "LPUSH" : "RPUSH", key), some(), this::value);
                case 3, 4 -> words(random.nextBoolean() ? "LPOP" : "RPOP", key, Integer.toString(some()));
                case 5 -> words("LMOVE", key, key(name, 'l', random), "LEFT", "RIGHT");
                case 6 -> words("LSET", key, index(span), value());
                case 7 -> words("LREM", key, "1", value());
                case 8 -> words("LINSERT", key, "BEFORE", value(), value());
                default -> words("LRANGE", key, index(span), index(span));
            };
        }

        private String[] ofHash(String key, int span) {
            return switch (random.nextInt(8)) {
                case 0, 1, 2 -> with(words("HSET", key), some(), () -> element(span), this::value);
                case 3 -> with(words("HDEL", key), some(), () -> element(span));
                case 4 -> with(words("HMGET", key), some(), () -> element(span));
                case 5 -> words("HRANDFIELD", key, "10", "WITHVALUES");
                case 6 -> words("HSETNX", key, element(span), value());
                default -> words("HLEN", key);
            };
        }

        private String[] ofSortedSet(String key, int span) {
            return switch (random.nextInt(13)) {
                case 0, 1, 2 -> with(words("ZADD", key), some(), this::score, () -> element(span));
                case 3 -> with(words("ZREM", key), some(), () -> element(span));
                case 4 -> words(random.nextBoolean() ? "ZPOPMIN" : "ZPOPMAX", key, Integer.toString(some()));
                case 5 -> words("ZINCRBY", key, "7", element(span));
                case 6 -> words(random.nextBoolean() ? "ZRANK" : "ZREVRANK", key, element(span));
                case 7 -> words("ZRANGE", key, index(span), index(span), "WITHSCORES");
                case 8 -> words("ZRANGE", key, score(), score(), "BYSCORE", "LIMIT", "2", "9");
                case 9 -> words("ZREVRANGEBYSCORE", key, score(), score(), "LIMIT", "1", "9");
                case 10 -> words("ZCOUNT", key, score(), score());
                case 11 -> words("ZRANDMEMBER", key, "10", "WITHSCORES");
                default -> words("ZREMRANGEBYRANK", key, "5", "8");
            };
        }

        @Override
        public void close() {
            ours.close();
            theirs.close();
        }
    }
}
