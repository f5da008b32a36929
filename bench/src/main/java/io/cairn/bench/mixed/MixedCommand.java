package io.cairn.bench.mixed;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import redis.clients.jedis.AbstractTransaction;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.Pipeline;

/**
 * {@code cairn-bench mixed}: runs queues, pub/sub, scripts, sessions and large values concurrently on a server with a
 * small heap.
 *
 * <p>Every reply is checked. The exit status is 1 if a reply was wrong, a client was disconnected or the server exited.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "mixed",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Runs a mixed workload on a server with a small heap and checks every reply.")
public final class MixedCommand implements Callable<Integer> {
    private static final int KEYS = 100_000;
    private static final int SUBSCRIBERS = 20;
    private static final String MESSAGE = "m".repeat(1000);
    private static final byte[] LARGE = new byte[8 << 20];
    private static final String JOB = """
            local id = redis.call('incr', KEYS[1])
            redis.call('hset', KEYS[2], id, ARGV[1])
            redis.call('lpush', KEYS[3], id)
            local done = redis.call('rpop', KEYS[3])
            redis.call('hdel', KEYS[2], done)
            return redis.call('llen', KEYS[3])
            """;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--minutes", defaultValue = "5", description = "Duration. Default: ${DEFAULT-VALUE}")
    private int minutes;

    @Option(names = "--heap", defaultValue = "512m", description = "Heap of the server. Default: ${DEFAULT-VALUE}")
    private String heap = "512m";

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();
    private final LongAdder published = new LongAdder();

    /** Runs all workloads concurrently. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        ResultTable times =
                new ResultTable("Latency per step, microseconds", "clients", "steps", "p50", "p99", "p99.9", "max");
        List<ClientGroup> activities = activities();
        boolean isGood = true;
        try (Scratch scratch = Scratch.create();
                ServerProcess server = ServerProcess.cairn(
                        "mixed",
                        Scratch.root(),
                        scratch.directory("mixed"),
                        ServerProcess.freePort(),
                        "--appendfsync",
                        "everysec")) {
            server.environment("CAIRN_JAVA_OPTS", "-Xmx" + heap).start();
            long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
            Subscriber[] subscribers = new Subscriber[SUBSCRIBERS];
            for (int i = 0; i < SUBSCRIBERS; i++) {
                subscribers[i] = new Subscriber(server);
                subscribers[i].start();
            }
            activities.forEach(each -> each.start(server, end));
            while (System.nanoTime() < end) {
                progress.status("minutes left: " + TimeUnit.NANOSECONDS.toMinutes(end - System.nanoTime()));
                Thread.sleep(1000);
            }
            for (ClientGroup activity : activities) {
                activity.join();
                add(times, activity);
                Throwable failure = activity.failure();
                if (failure != null) {
                    isGood = false;
                    spec.commandLine().getErr().println("failed: " + activity.name() + ": " + failure);
                }
            }
            ResultTable metrics = new ResultTable("Server metrics at the end", "metric", "value");
            for (Subscriber subscriber : subscribers) {
                long missing = published.sum() - subscriber.end();
                if (missing != 0) {
                    isGood = false;
                    spec.commandLine().getErr().println("failed: a subscriber missed " + missing + " messages");
                }
            }
            metrics.row("messages per subscriber", count(published.sum()));
            for (String field : List.of("evicted_clients", "client_output_buffer_limit_disconnections")) {
                String value = String.valueOf(server.info("stats", field));
                isGood &= value.equals("0");
                metrics.row(field, value);
            }
            metrics.row("peak RSS", peakResidentMemory(server.pid()));
            new Report("Cairn: mixed workload")
                    .fact("time", minutes + " minutes")
                    .fact("heap", heap)
                    .table(times)
                    .table(metrics)
                    .publish(out, spec.commandLine().getOut());
        }
        return isGood ? 0 : 1;
    }

    private static void add(ResultTable table, ClientGroup activity) {
        Histogram times = activity.times();
        table.row(
                activity.name(),
                count(times.getTotalCount()),
                count(times.getValueAtPercentile(50)),
                count(times.getValueAtPercentile(99)),
                count(times.getValueAtPercentile(99.9)),
                count(times.getMaxValue()));
    }

    private static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    private static String peakResidentMemory(long pid) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/" + pid + "/status"))) {
            if (line.startsWith("VmHWM:")) {
                return line.substring("VmHWM:".length()).strip();
            }
        }
        return "?";
    }

    // ---- workloads

    private List<ClientGroup> activities() {
        return List.of(
                new ClientGroup("GET and SET, one at a time", 2, MixedCommand::single),
                new ClientGroup("GET and SET, 100 pipelined", 2, MixedCommand::pipelined),
                new ClientGroup("queue: RPUSH, BLPOP", 4, MixedCommand::queue),
                new ClientGroup("script of six commands", 2, MixedCommand::script),
                new ClientGroup("session: HSET, EXPIRE, HGETALL", 2, MixedCommand::session),
                new ClientGroup("8 MB: SET, GET", 2, MixedCommand::large),
                new ClientGroup("100 messages to " + SUBSCRIBERS + " subscribers", 1, this::publish));
    }

    private static boolean single(Jedis jedis, Random random) {
        String key = "single:" + Thread.currentThread().getName() + random.nextInt(KEYS);
        String value = Integer.toString(random.nextInt());
        return jedis.set(key, value).equals("OK") && value.equals(jedis.get(key));
    }

    private static boolean pipelined(Jedis jedis, Random random) {
        Pipeline pipeline = jedis.pipelined();
        for (int i = 0; i < 50; i++) {
            String key = "pipelined:" + random.nextInt(KEYS);
            pipeline.set(key, key);
            pipeline.get(key);
        }
        List<Object> replies = pipeline.syncAndReturnAll();
        return replies.size() == 100
                && replies.get(0).equals("OK")
                && replies.get(99).toString().startsWith("pipelined:");
    }

    private static boolean queue(Jedis jedis, Random random) {
        String queue = "queue:" + random.nextInt(2);
        jedis.rpush(queue, "job");
        List<String> job = jedis.blpop(0, queue); // Every client pushes before it pops, so none blocks forever.
        return job.equals(List.of(queue, "job"));
    }

    private static boolean script(Jedis jedis, Random random) {
        String queue = "{" + random.nextInt(10) + "}";
        Object left = jedis.eval(JOB, 3, queue + ":id", queue + ":jobs", queue + ":wait", "payload");
        return left.equals(0L);
    }

    private static boolean session(Jedis jedis, Random random) {
        String key = "session:" + random.nextInt(KEYS);
        try (AbstractTransaction both = jedis.multi()) { // Otherwise the session could expire between the commands.
            both.hset(key, "user", key);
            both.expire(key, 60);
            both.exec();
        }
        return key.equals(jedis.hgetAll(key).get("user"));
    }

    private static boolean large(Jedis jedis, Random random) {
        byte[] key = ("large:" + random.nextInt(20)).getBytes(StandardCharsets.US_ASCII);
        jedis.set(key, LARGE);
        return jedis.get(key).length == LARGE.length;
    }

    private boolean publish(Jedis jedis, Random random) {
        Pipeline pipeline = jedis.pipelined();
        for (int i = 0; i < 100; i++) {
            pipeline.publish("news", MESSAGE);
        }
        published.add(100);
        return pipeline.syncAndReturnAll().stream().allMatch(each -> each.equals((long) SUBSCRIBERS));
    }

    private static final class Subscriber extends JedisPubSub {
        private final Thread thread = new Thread(this::hear, "subscriber");
        private final ServerProcess server;
        private long heard;

        Subscriber(ServerProcess server) {
            this.server = server;
            thread.setDaemon(true);
        }

        void start() {
            thread.start();
            while (!isSubscribed()) {
                Thread.onSpinWait();
            }
        }

        private void hear() {
            try (Jedis jedis = server.client()) {
                jedis.subscribe(this, "news");
            }
        }

        @Override
        public void onMessage(@Nullable String channel, @Nullable String message) {
            heard++;
        }

        /** Receives the remaining messages and returns the total count. */
        long end() throws InterruptedException {
            unsubscribe();
            thread.join();
            return heard;
        }
    }
}
