package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.DeclaredKeys;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.rows.DiskWait;
import io.cairn.engine.rows.WantedKey;
import io.cairn.platform.Switch;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Loads the rows of a client's consecutive requests, none of which changes the selected database: first the keys that
 * they declare, and then by dry runs whatever else they need. Each request is charged for its own reads.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class RequestLoader {
    /** On a fast disk, other threads would save this many reads less time than waking them costs. */
    private static final int FEW_READS = 4;

    /** A longer command with several keys is left to its dry run, which bounds the rows that it loads. */
    private static final int MAX_ARGUMENTS = 256;

    /** No further request declares its keys once there are this many, because they could evict the first ones. */
    private static final int MAX_KEYS = 64;

    // The same two limits with the point reader, which loads that many keys within a much shorter time.
    private static final int MAX_POINT_ARGUMENTS = 4096;
    private static final int MAX_POINT_KEYS = 512;

    private final RowPrefetcher prefetcher;
    private final int db;
    private final List<Request> requests;
    private final boolean isDiskBusy;
    private final DeclaredKeys keys;

    /** The keys of each request, or none if it needs a dry run in any case. */
    private final List<List<WantedKey>> declared = new ArrayList<>();

    /** @param isDiskBusy whether other connections keep enough reads in flight */
    RequestLoader(RowPrefetcher prefetcher, int db, List<Request> requests, boolean isDiskBusy) {
        this.prefetcher = prefetcher;
        this.db = db;
        this.requests = requests;
        this.isDiskBusy = isDiskBusy;
        this.keys = prefetcher.declaredKeys();
    }

    /**
     * Passes the declared keys to the point reader, and does not block. The result tells whether the requests probably
     * need nothing else. It can be completed on a thread that must not block.
     */
    CompletableFuture<Boolean> startKeys() {
        try {
            declareAll();
            CompletableFuture<?> loaded = declared.get(0).isEmpty() ? null : keys.startLoad();
            return loaded == null ? CompletableFuture.completedFuture(false) : loaded.thenApply(any -> isComplete());
        } catch (RuntimeException | OutOfMemoryError e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private boolean isComplete() {
        for (List<WantedKey> own : declared) {
            if (!areAll(own, keys::isProbablyInMemory)) {
                return false;
            }
        }
        return true;
    }

    /** Loads the declared keys. A command with many of them reads in parallel even if the disk is busy. */
    void loadKeys() {
        int maxPerRequest = declareAll();
        keys.loadInBatch();
        if (areFew(isDiskBusy ? Math.min(maxPerRequest, keys.coldCount()) : keys.coldCount())) {
            keys.loadTogether();
        } else {
            keys.loadInParallel();
        }
    }

    /** Returns the highest number of cold keys in one request. */
    private int declareAll() {
        int maxKeys = keys.usesPointReader() ? MAX_POINT_KEYS : MAX_KEYS;
        int maxPerRequest = 0;
        for (Request request : requests) {
            int before = keys.coldCount();
            List<WantedKey> own = before < maxKeys ? declare(request) : List.of();
            maxPerRequest = Math.max(maxPerRequest, keys.coldCount() - before);
            // Without a cold key, the first request has left its event loop for something else.
            declared.add(declared.isEmpty() && keys.coldCount() == 0 ? List.of() : own);
        }
        return maxPerRequest;
    }

    private List<WantedKey> declare(Request request) {
        return declare(
                keys,
                request.entry(),
                db,
                request.args(),
                true,
                request.waited().disk());
    }

    /** A write such as RENAME needs the values of only some of its keys, and is left to its dry run. */
    private static List<WantedKey> declare(
            DeclaredKeys into,
            CommandTable.Entry entry,
            int selected,
            byte[][] args,
            boolean mayUseHeadTable,
            DiskWait owner) {
        Command command = entry.command();
        boolean needsValues = !command.headsOnly().test(args);
        boolean areKnown = entry.onlyKey() > 0
                || (command.otherKeys() == null
                        && args.length <= (into.usesPointReader() ? MAX_POINT_ARGUMENTS : MAX_ARGUMENTS)
                        && (!needsValues || command.is(Flag.READONLY)));
        List<WantedKey> own = new ArrayList<>(1);
        if (areKnown && DryRuns.accessesOnlyKeys(entry) && Switch.DECLARED_KEYS.isOn()) {
            boolean overwrites = mayUseHeadTable && command.overwrites().test(args);
            command.eachKey(
                    selected, args, (name, ofDb) -> own.add(into.add(ofDb, name, needsValues, overwrites, owner)));
        }
        return own;
    }

    /**
     * Loads the rows of the commands that a session has queued, and charges them to its EXEC.
     *
     * @param isExclusive whether it will block all other clients, and need the real heads of the keys that it overwrites
     */
    static void loadTransaction(
            RowPrefetcher prefetcher, List<DryRuns.Nested> commands, Request exec, boolean isExclusive) {
        List<DiskWait> waits = commands.stream().map(each -> new DiskWait()).toList();
        for (int i = 0; i < commands.size() && (isExclusive || prefetcher.hasPointReader()); ) {
            DeclaredKeys some = prefetcher.declaredKeys();
            for (; i < commands.size() && some.coldCount() < MAX_POINT_KEYS; i++) {
                DryRuns.Nested command = commands.get(i);
                declare(some, command.entry(), command.db(), command.args(), !isExclusive, waits.get(i));
            }
            some.loadInBatch();
            some.loadInParallel();
        }
        prefetcher.loadAll(commands.stream().map(DryRuns.Nested::run).toList(), waits);
        for (int i = 0; i < commands.size(); i++) {
            exec.waited().addNested(commands.get(i).args(), waits.get(i));
        }
    }

    /** Loads what is still missing after {@link #loadKeys}. Returns false if it is too much, or unpredictable. */
    boolean loadRest() {
        List<DryRun> runs = new ArrayList<>();
        List<DiskWait> owners = new ArrayList<>();
        for (int i = 0; i < requests.size(); i++) {
            Request request = requests.get(i);
            DryRun run =
                    areAll(declared.get(i), keys::isInMemory) ? null : DryRuns.of(request.entry(), db, request.args());
            if (run != null) {
                runs.add(run);
                owners.add(request.waited().disk());
            }
        }
        boolean isSequential = isDiskBusy || areFew(runs.size());
        return isSequential
                ? IntStream.range(0, runs.size()).allMatch(i -> prefetcher.load(runs.get(i), owners.get(i)))
                : prefetcher.loadAll(runs, owners);
    }

    /** False also for a request that has declared no keys. */
    private static boolean areAll(List<WantedKey> own, Predicate<WantedKey> holds) {
        for (WantedKey key : own) {
            if (!holds.test(key)) {
                return false;
            }
        }
        return !own.isEmpty();
    }

    private boolean areFew(int reads) {
        return reads <= (prefetcher.isDiskSlow() ? 1 : FEW_READS);
    }
}
