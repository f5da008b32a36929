package io.cairn.server.replicas;

import io.cairn.server.tool.Console;
import io.cairn.snapshot.digest.Difference;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The result of a run. The names of the components are the members of the JSON output, so they must not change. */
record Report(List<Shard> shards) {
    enum Verdict {
        EQUAL,
        DIFFERENT,
        /** The replica cannot take part in a check, for example because it is Redis. */
        UNSUPPORTED,
        /** The check of the replica could not be completed. */
        FAILED
    }

    /**
     * A primary and the replicas that follow it directly or in a chain.
     *
     * @param offset the offset of the checkpoints, or null if none were taken
     * @param keys the number of the primary's keys that were compared
     * @param error why the check could not be completed on the primary
     */
    record Shard(
            String primary,
            @Nullable Long offset,
            long keys,
            @Nullable String error,
            List<Replica> replicas) {}

    /**
     * The result for one replica.
     *
     * @param reason why it was not checked completely, or a difference that concerns no single key
     * @param differences the first of the different keys
     */
    record Replica(
            String address,
            Verdict verdict,
            @Nullable String reason,
            long differentKeys,
            List<Difference> differences) {}

    private Stream<Replica> replicas() {
        return shards.stream().flatMap(shard -> shard.replicas().stream());
    }

    boolean has(Verdict verdict) {
        return replicas().anyMatch(replica -> replica.verdict() == verdict);
    }

    boolean isComplete() {
        return !has(Verdict.FAILED) && shards.stream().allMatch(shard -> shard.error() == null);
    }

    void print(Console console) {
        for (Shard shard : shards) {
            console.line("primary %s: %s", shard.primary(), summary(shard));
            for (Replica replica : shard.replicas()) {
                console.line("  replica %s: %s", replica.address(), summary(replica));
                replica.differences().forEach(difference -> console.line("    %s", difference));
                long unlisted = replica.differentKeys() - replica.differences().size();
                if (unlisted > 0) {
                    console.line("    and %,d more; raise --limit to list them", unlisted);
                }
            }
        }
    }

    private static String summary(Shard shard) {
        if (shard.error() != null) {
            return "check failed: " + shard.error();
        }
        if (shard.offset() == null) {
            return shard.replicas().isEmpty() ? "no replicas" : "not checked";
        }
        return keys(shard.keys()) + " compared at offset " + shard.offset();
    }

    private static String summary(Replica replica) {
        return switch (replica.verdict()) {
            case EQUAL -> "equal";
            case DIFFERENT ->
                "DIFFERENT" + (replica.differentKeys() == 0 ? "" : " in " + keys(replica.differentKeys()))
                        + (replica.reason() == null ? "" : ": " + replica.reason());
            case UNSUPPORTED, FAILED -> "not checked: " + replica.reason();
        };
    }

    private static String keys(long count) {
        return String.format(Locale.ROOT, "%,d key%s", count, count == 1 ? "" : "s");
    }
}
