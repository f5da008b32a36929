package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Action;
import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import redis.clients.jedis.Jedis;

/**
 * How a replica has caught up with an idle primary, after it was attached, restarted or resumed.
 *
 * <p><i>Immutable.</i>
 *
 * @param target the primary's offset
 * @param isDone whether the replica has applied that offset within the time limit
 * @param startSeconds the time that the attachment, the restart or the resumption took
 * @param primary what the primary has used meanwhile
 */
public record Replay(long target, boolean isDone, double startSeconds, List<Sample> samples, Usage primary) {
    /** The replica's offsets, up to the target, and what it has used since the beginning. */
    public record Sample(double seconds, boolean isLinkUp, long received, long applied, Usage usage) {}

    /** The time includes the action, because a replica may apply writes before it answers clients. */
    public static Replay time(ReplicationPair pair, int limitSeconds, Action start)
            throws IOException, InterruptedException {
        ServerProcess replica = pair.replica();
        long target = pair.primary().offset();
        Usage ofPrimary = Usage.of(pair.primary().pid());
        Usage ofReplica = replica.isRunning() ? Usage.of(replica.pid()) : Usage.NONE;
        long started = System.nanoTime();
        start.run();
        double startSeconds = secondsSince(started);
        try (Jedis client = replica.client()) {
            for (List<Sample> samples = new ArrayList<>(); ; ReplicationPair.pause(started)) {
                String info = client.info("replication");
                Sample last = new Sample(
                        secondsSince(started),
                        info.contains("master_link_status:up"),
                        Math.min(target, offset(info, "slave_read_repl_offset")),
                        Math.min(target, offset(info, "slave_repl_offset")),
                        Usage.of(replica.pid()).since(ofReplica));
                samples.add(last);
                boolean isDone = last.isLinkUp && last.applied == target;
                if (isDone || last.seconds >= limitSeconds) {
                    Usage used = Usage.of(pair.primary().pid()).since(ofPrimary);
                    return new Replay(target, isDone, startSeconds, samples, used);
                }
            }
        }
    }

    private static long offset(String info, String field) {
        return Long.parseLong(Objects.requireNonNullElse(Endpoint.field(info, field), "0"));
    }

    public Sample last() {
        return samples.get(samples.size() - 1);
    }

    /** Returns the first sample that meets a condition, or else the last. */
    public Sample first(Predicate<Sample> condition) {
        return samples.stream().filter(condition).findFirst().orElse(last());
    }

    public double seconds() {
        return last().seconds;
    }

    /** Returns the share of the stream from an offset to the target that the replica has applied. */
    public double share(long from) {
        return isDone ? 1 : Math.max(0, (double) (last().applied - from) / (target - from));
    }
}
