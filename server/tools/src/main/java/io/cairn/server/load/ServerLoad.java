package io.cairn.server.load;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.tool.Primaries;
import io.cairn.server.tool.Primary;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads files into a running node, group or cluster.
 *
 * <ol>
 *   <li>Check the target, if {@code --db} names it, so that a mistake shows at once.
 *   <li>Verify the files and count their keys. Nothing has been written so far.
 *   <li>Take the {@link LoadLock}, and learn from the {@link LoadMarker} whether the load begins, continues or is done.
 *   <li>Send the keys, and record the progress every second.
 *   <li>Swap the databases, or delete the marker.
 * </ol>
 *
 * <p>After a lost connection or a failover, a new attempt starts at step 3. It therefore acts on what the current
 * primary has, exactly as a repetition of the command does, and never repeats a command whose reply was lost.
 *
 * <p>Any thread may call {@link #progress}.
 */
final class ServerLoad {
    private static final long RECORD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A server closes the connection again and again if a request exceeds its heap. */
    private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 10;

    /** A larger RESTORE would delay other clients. */
    private static final long MAX_VALUE_BYTES = 4 << 20;

    /** Whether the databases were swapped. */
    enum Swap {
        NO,
        NOW,
        EARLIER
    }

    /**
     * @param keys the keys of the files that had not expired
     * @param sentKeys the keys that this run has written
     * @param existingKeys the keys that were skipped because the target had them
     */
    record Result(
            long keys,
            long sentKeys,
            long existingKeys,
            long expiredKeys,
            long failedCommands,
            long duplicateKeys,
            long conflicts,
            long evictedKeys,
            long lostPendingEntries,
            Swap swapped,
            double seconds) {}

    /** An attempt that has claimed the target. */
    private record Claim(Connections connections, LoadMarker marker, InputPosition from, boolean isRepeated) {}

    private final ServerOptions options;
    private final LoadInput input;
    private final Primaries primaries;
    private final Consumer<String> messages;
    private final long startedNanos = Stopwatch.nanos();
    private final LoadLock lock = new LoadLock();
    private final ShardProgress shards = new ShardProgress();
    private final Pipeline.Totals totals = new Pipeline.Totals();
    private String load = "";
    private long begunMillis;
    private long maxBulkBytes = Long.MAX_VALUE;
    private long evictedBefore;
    private long evicted;
    private KeyCounts counts = new KeyCounts(0);
    private StreamMetadata streams;
    private List<Integer> targets = List.of();
    private @Nullable Connections connections;
    private boolean hasBegun;
    private boolean hasSentAll;
    private long recordedNanos;
    private long furthestBytes;
    private volatile Supplier<String> progress = () -> "reading the files";

    ServerLoad(ServerOptions options, LoadInput input, Primaries primaries, Consumer<String> messages) {
        this.options = options;
        this.input = input;
        this.primaries = primaries;
        this.messages = messages;
        this.streams = new StreamMetadata(input.temporary(), MAX_VALUE_BYTES);
    }

    String progress() {
        return progress.get();
    }

    /** Runs the first two steps. Returns false if an earlier run has completed the load and swapped. */
    boolean prepare() throws IOException, InterruptedException {
        if (primaries.isCluster() && options.needsDatabases()) {
            throw new ToolException(
                    "a cluster has only database 0",
                    "omit --db and --swap, and give each version of the dataset its own key prefix");
        }
        load = input.fingerprint() + ":" + options.db().orElse(-1) + ":"
                + options.swap().orElse(-1);
        targets = options.db().stream().boxed().toList();
        if (!primaries.retrying(this::checkServer)) {
            return false;
        }
        progress = () -> ProgressLine.share(input.share()) + "  verifying the files";
        streams = new StreamMetadata(input.temporary(), maxValueBytes());
        counts = input.verify(begunMillis, streams);
        input.requireStorableNames(counts, begunMillis);
        checkFiles();
        return true;
    }

    private boolean checkServer() throws IOException {
        Connections current = connections();
        begunMillis = current.serverMillis();
        evictedBefore = evictedKeys(current);
        for (Primary primary : current.all()) {
            maxBulkBytes = Math.min(maxBulkBytes, maxBulkBytes(primary));
        }
        if (targets.isEmpty()) {
            return true;
        }
        LoadMarker marker = lockAndRead(current);
        if (marker.isSwapped()) {
            return false;
        }
        if (marker.position(input.order()) == null && options.existing() == Existing.REFUSE) {
            requireEmpty(current, marker);
        }
        if (options.swap().isPresent()) {
            marker.requireSwapPermission();
        }
        return true;
    }

    private static long maxBulkBytes(Primary primary) throws IOException {
        try {
            primary.session().send("CONFIG", "GET", "proto-max-bulk-len");
            List<Object> reply = primary.session().receiveAll();
            return reply.size() == 2
                    ? Long.parseLong(new String((byte[]) reply.get(1), StandardCharsets.US_ASCII))
                    : Long.MAX_VALUE;
        } catch (RefusedException e) {
            if (Primaries.isTemporary(e)) {
                throw e;
            }
            return Long.MAX_VALUE; // CONFIG is often forbidden. The server then refuses a long value when it arrives.
        }
    }

    private long maxValueBytes() {
        return Math.min(MAX_VALUE_BYTES, maxBulkBytes / 2);
    }

    private void checkFiles() throws ToolException {
        List<Integer> databases = counts.databases();
        if (options.db().isPresent() && databases.size() > 1) {
            throw new ToolException(
                    "the keys of the files are in the databases " + databases + ", which cannot be merged into one",
                    "omit --db so that each key keeps its database");
        }
        if (options.db().isEmpty()) {
            targets = databases.isEmpty() ? List.of(0) : databases;
        }
        if (primaries.isCluster() && !targets.equals(List.of(0))) {
            throw new ToolException(
                    "the keys of the files are in the databases " + databases + ", but a cluster has only database 0",
                    "load them into a node or a group");
        }
        if ((options.swap().isPresent() || options.existing() == Existing.FLUSH) && counts.alive() == 0) {
            throw new ToolException(
                    "the files have no keys, or only expired ones, so the load would leave database "
                            + options.swap().orElse(targets.getFirst()) + " empty",
                    "check the files");
        }
        if (counts.longestBytes() > maxBulkBytes) {
            throw new ToolException(
                    "the key " + counts.longestKey() + " has a string of " + counts.longestBytes() + " bytes",
                    "raise proto-max-bulk-len on the server, which is " + maxBulkBytes);
        }
        counts.omitted().forEach(each -> messages.accept(each + " is not sent, because only keys are"));
        if (input.reservedKey() != null) {
            messages.accept("the key " + input.reservedKey() + " is not sent, because its name is reserved for loads");
        }
    }

    /** Runs the remaining steps. */
    Result send() throws IOException, InterruptedException {
        for (int fruitless = 0; fruitless < MAX_ATTEMPTS_WITHOUT_PROGRESS; ) {
            Claim claim = primaries.retrying(this::claim).orElse(null);
            if (claim == null) {
                return result(options.swap().isEmpty() ? Swap.NO : hasSentAll ? Swap.NOW : Swap.EARLIER);
            }
            long before = furthestBytes;
            // A repetition by this call would have new connections, which must claim the target first.
            if (primaries.retrying(() -> connections().equals(claim.connections()) && complete(claim))) {
                return result(options.swap().isEmpty() ? Swap.NO : Swap.NOW);
            }
            fruitless = furthestBytes > before ? 0 : fruitless + 1;
        }
        throw new ToolException(
                "the load has failed " + MAX_ATTEMPTS_WITHOUT_PROGRESS + " times at the same place",
                "see the server log, and run the same command again to continue");
    }

    private Connections connections() {
        Connections current = connections;
        if (current == null || !current.all().equals(primaries.all())) {
            current = new Connections(primaries);
            connections = current;
        }
        return current;
    }

    private LoadMarker lockAndRead(Connections current) throws IOException {
        List<Integer> databases = new ArrayList<>(targets);
        options.swap().ifPresent(databases::add);
        for (int db : databases) {
            try {
                current.select(current.all().get(0), db);
            } catch (RefusedException e) {
                throw e.error().contains("out of range")
                        ? new ToolException(
                                "the server has no database " + db, "choose another with --db and --swap", e)
                        : e;
            }
        }
        lock.take(current, databases);
        LoadMarker marker = new LoadMarker(current, targets.get(0), load, options.existing());
        int live = options.swap().orElse(-1);
        if (live >= 0 && !marker.isSwapped() && marker.isSwappedBack(live)) {
            throw new ToolException(
                    "these files were swapped in before, and the databases have been swapped back since",
                    "to load them again, delete the key " + LoadMarker.KEY + " in database " + live);
        }
        return marker;
    }

    /** Returns nothing if the load is already complete. */
    private Optional<Claim> claim() throws IOException {
        Connections current = connections();
        LoadMarker marker = lockAndRead(current);
        InputPosition from = marker.position(input.order());
        boolean isDeleted = hasSentAll && options.swap().isEmpty() && from == null;
        if (marker.isSwapped() || (isDeleted && InputPosition.END.equals(shards.confirmed(current)))) {
            return Optional.empty();
        }
        boolean isRepeated = from != null;
        if (from != null && primaries.isCluster()) {
            from = confirmedByShards(current);
        }
        from = from == null ? InputPosition.START : from;
        // Only the first attempt flushes, because the target may have received another load since. It also does if it
        // must repeat an interrupted load entirely: a shard may have lost that flush, and two replays can differ.
        if (options.existing() == Existing.FLUSH && !hasBegun && from.equals(InputPosition.START)) {
            DatabaseFlush.run(current, targets);
            isRepeated = false;
        } else if (options.existing().startsEmpty() && !isRepeated) {
            requireEmpty(current, marker);
        }
        if (isRepeated && !hasBegun) {
            messages.accept("continuing an interrupted load of these files");
        }
        marker.begin(input.order(), from);
        shards.add(from, current);
        hasBegun = true;
        if (!primaries.isCluster()) {
            for (int db : targets) {
                current.call(db, "UNLINK", LoadMarker.PART);
            }
        }
        return Optional.of(new Claim(current, marker, from, isRepeated));
    }

    private InputPosition confirmedByShards(Connections current) throws IOException {
        InputPosition confirmed = shards.confirmed(current);
        if (confirmed == null && hasBegun && options.existing() == Existing.FLUSH) {
            throw new ToolException(
                    "a shard may have its old keys again, because it has lost recent writes in a failover",
                    "run the same command again, which flushes the cluster again");
        }
        return confirmed == null ? InputPosition.START : confirmed;
    }

    private void requireEmpty(Connections current, LoadMarker marker) throws IOException {
        for (int db : targets) {
            long keys = db == targets.get(0) && marker.exists() ? -1 : 0;
            for (Primary primary : current.all()) {
                current.select(primary, db);
                keys += Long.parseLong(current.call(primary, "DBSIZE"));
            }
            if (keys > 0) {
                throw new ToolException(
                        String.format(Locale.ROOT, "database %d is not empty: it has %,d keys", db, keys),
                        "say what happens to them with --existing flush"
                                + (options.swap().isEmpty() ? ", replace or keep" : ""));
            }
        }
    }

    private boolean complete(Claim claim) throws IOException {
        try {
            if (!claim.from().equals(InputPosition.END)) {
                sendKeys(claim);
            }
            hasSentAll = true;
            evicted = Math.max(0, evictedKeys(claim.connections()) - evictedBefore);
            if (options.swap().isPresent()) {
                claim.marker().swap(options.swap().getAsInt(), counts, claim.isRepeated());
            } else {
                claim.marker().delete();
            }
            return true;
        } catch (ConflictException e) {
            primaries.close(); // Replies may be outstanding.
            throw abandon(e);
        }
    }

    /** Removes the marker, because a repetition would take the other client's keys for those of this load. */
    private ToolException abandon(ConflictException conflict) throws IOException {
        try {
            primaries.retrying(() -> {
                LoadMarker marker = lockAndRead(connections());
                if (marker.position(input.order()) != null) {
                    marker.delete();
                }
                return marker;
            });
        } catch (InterruptedException e) {
            throw Connections.interrupted();
        }
        return new ToolException(
                String.valueOf(conflict.getMessage()), "remove the cause, and start again with --existing", conflict);
    }

    private void sendKeys(Claim claim) throws IOException {
        Pipeline pipeline = new Pipeline(claim.connections(), options.existing(), claim.isRepeated(), totals);
        KeySender sender = new KeySender(pipeline, streams, options.db(), maxValueBytes(), begunMillis);
        long sinceNanos = Stopwatch.nanos();
        long keysBefore = totals.sentKeys;
        progress = () -> sending(totals.sentKeys - keysBefore, sinceNanos);
        recordedNanos = sinceNanos;
        input.read(sender, begunMillis, claim.from(), (bytes, db) -> {
            if (Stopwatch.nanos() - recordedNanos >= RECORD_NANOS) {
                record(claim, pipeline, new InputPosition(bytes, db));
            }
        });
        record(claim, pipeline, InputPosition.END);
    }

    private void record(Claim claim, Pipeline pipeline, InputPosition position) throws IOException {
        pipeline.drain();
        claim.marker().advance(input.order(), position);
        shards.add(position, claim.connections());
        furthestBytes = Math.max(furthestBytes, position.bytes());
        recordedNanos = Stopwatch.nanos();
    }

    private String sending(long keys, long sinceNanos) {
        double perSecond = keys / seconds(sinceNanos);
        double share = input.share();
        String left = keys == 0 ? "" : ProgressLine.duration((1 - share) * counts.alive() / perSecond) + " left  ";
        return String.format(
                        Locale.ROOT,
                        "%s  %s%,d keys  %,.0f/s  %s",
                        ProgressLine.share(share),
                        left,
                        totals.sentKeys,
                        perSecond,
                        primaries.status())
                .stripTrailing();
    }

    private static long evictedKeys(Connections current) throws IOException {
        return current.info("stats").stream()
                .mapToLong(info -> info.number("evicted_keys"))
                .sum();
    }

    private static double seconds(long sinceNanos) {
        return (Stopwatch.nanos() - sinceNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }

    Result result(Swap swapped) {
        return new Result(
                counts.alive(),
                totals.sentKeys,
                totals.keptKeys,
                counts.expired(),
                input.failedCommands(),
                input.duplicates(),
                input.conflicts(),
                evicted,
                totals.lostPendingEntries,
                swapped,
                seconds(startedNanos));
    }
}
