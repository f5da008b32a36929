package io.cairn.server.group;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Links;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.PeerProgram;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Sidekiq, Celery, BullMQ and Spring Data Redis with their default settings on database 1, all through the primary
 * port of one replica, while faults strike the primary and that replica. The pauses are logged.
 */
@Tag("full")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ApplicationsIT {
    private static final Logger LOG = LoggerFactory.getLogger(ApplicationsIT.class);
    private static final String PYTHON = "/usr/bin/python3";
    private static final Pattern CELERY_JOB = Pattern.compile("\"argsrepr\": ?\"\\((\\d+),");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final List<JobQueue> queues = new ArrayList<>();
    private String url;
    private RedisCommands<String, String> commands;

    private interface Fault {
        void strike() throws IOException;
    }

    @Test
    void workResumesWithoutARestart() throws Exception {
        String bullmq = new PeerProgram("bullmq").path();
        require("ruby-sidekiq", "sidekiq --version");
        requireCelery();
        NodeGroup nodes = testbed.add(3, Program.CAIRN, Presets.group(2_000));
        Node relay = nodes.get(2).withGroupPorts();
        Links links = testbed.closeLater(new Links(nodes));
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        url = "redis://127.0.0.1:" + relay.primaryPort() + "/1";
        queue("sidekiq", "jobs.rb").launch("sidekiq", "-r", "./jobs.rb").launch("ruby", "jobs.rb");
        celery(0.1);
        queue("bullmq", "jobs.js").launch(bullmq, "jobs.js");
        spring("jobs.spring");
        Client lettuce = lettuce();
        TrackingWriter writer = testbed.closeLater(new TrackingWriter(lettuce, new NumberedKeys("key:"), 100));

        survive("none", 0, () -> {});
        Node successor =
                nodes.without(primaryOtherThan(relay, group)).without(relay).get(0);
        survive("handover", 0, () -> group.failOver(successor));
        survive("shutdown", 0, primaryOtherThan(relay, group)::stop);
        nodes.start();
        survive("crash", 1, primaryOtherThan(relay, group)::kill);
        nodes.start();
        Node hanging = primaryOtherThan(relay, group);
        survive("hang", 1, hanging::suspend);
        hanging.resume();
        primaryOtherThan(relay, group);
        survive("relay_crash", 1, () -> {
            relay.kill();
            relay.start();
        });
        primaryOtherThan(relay, group);
        survive("relay_isolated", 1, () -> {
            links.isolate(relay);
            relay.awaitReply("group_state:no_majority", "INFO", "cluster");
            links.heal();
        });
        writer.awaitWrites(5);
        writer.close();
        writer.assertNoneLost(lettuce);
    }

    /** Such a worker is often between the pop of a job and the write that records it. */
    @Test
    void handoversLoseNoJobOfABusyCeleryWorker() throws Exception {
        requireCelery();
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        Node relay = nodes.get(2).withGroupPorts();
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        url = "redis://127.0.0.1:" + relay.primaryPort() + "/1";
        celery(0.01);
        survive("none", 0, () -> {});
        for (int round = 1; round <= 6; round++) {
            Node successor = nodes.get(round % 2);
            survive("handover", 0, () -> group.failOver(successor));
        }
    }

    /** Spring Session sets {@code notify-keyspace-events} once, when it starts. */
    @Test
    void springSessionReceivesExpiryEventsAfterAFailover() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.CAIRN, Presets.group(3_000));
        Node relay = nodes.get(2).withGroupPorts();
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node primary = primaryOtherThan(relay, group);
        url = "redis://127.0.0.1:" + relay.primaryPort();
        spring("sessions.spring");
        survive("none", 0, () -> {});
        // The sessions of the last second can expire before the application has subscribed again.
        survive("crash", 10, primary::kill);
        survive("none", 0, () -> {});
    }

    private void spring(String script) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("java.class.path");
        queue("spring", script)
                .launch(java, "-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp", classPath, "--source", "17", script);
    }

    private static void requireCelery() throws IOException, InterruptedException {
        require("celery and python3-redis", PYTHON + " -c 'import celery, redis'");
    }

    private static void require(String packages, String probe) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("sh", "-c", probe)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        assumeTrue(process.waitFor() == 0, "it needs Debian's " + packages);
    }

    private JobQueue queue(String name, String script) throws IOException {
        JobQueue queue = testbed.closeLater(new JobQueue(name, script, testbed.directory(), url));
        queues.add(queue);
        return queue;
    }

    /**
     * The options are the only departure from the defaults. Without them, a worker can stop polling for good after it
     * has reconnected to any server: https://github.com/celery/celery/issues/8030.
     */
    private void celery(double secondsBetweenJobs) throws IOException {
        String worker = PYTHON + " -m celery -A jobs worker --without-mingle --without-gossip --without-heartbeat";
        queue("celery", "jobs.py")
                .launch(worker.split(" "))
                .launch(PYTHON, "jobs.py", Double.toString(secondsBetweenJobs));
    }

    private Client lettuce() {
        commands = testbed.closeLater(RedisClient.create(url)).connect().sync();
        return (key, command) -> {
            try {
                return command[0].equals("SET") ? commands.set(key, key) : commands.get(key);
            } catch (RedisException e) {
                throw new IOException(e);
            }
        };
    }

    /** Returns the primary once the group is healthy and the relay is a replica. */
    private Node primaryOtherThan(Node relay, StandaloneGroup group) throws IOException {
        Node primary = group.awaitHealthy();
        while (primary.equals(relay)) { // A stall of its successor can make it the primary again.
            survive("handover_from_relay", 0, () -> group.failOver(group.nodes().get(0)));
            primary = group.awaitHealthy();
        }
        return primary;
    }

    private void survive(String name, int mayLose, Fault fault) throws IOException {
        queues.forEach(JobQueue::takePauseMillis);
        fault.strike();
        for (JobQueue queue : queues) {
            boolean mayPostpone = mayLose > 0 && queue.toString().equals("celery");
            String missing = queue.awaitJobs(name, mayLose, mayPostpone ? this::prefetchedByCelery : Set::of);
            LOG.warn("jobs run again fault={} queue={} pause_ms={} {}", name, queue, queue.takePauseMillis(), missing);
        }
    }

    /** A worker that cannot return its prefetched jobs after a crash leaves them here until the visibility timeout. */
    private Set<Integer> prefetchedByCelery() {
        return CELERY_JOB
                .matcher(String.join("\n", commands.hvals("unacked")))
                .results()
                .map(job -> Integer.valueOf(job.group(1)))
                .collect(Collectors.toSet());
    }
}
