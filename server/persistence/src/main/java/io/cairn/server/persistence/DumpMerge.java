package io.cairn.server.persistence;

import io.cairn.engine.directory.InitialData;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.offline.LoadSteps;
import io.cairn.platform.files.ExternalSort;
import io.cairn.snapshot.digest.Difference;
import io.cairn.snapshot.digest.KeyCopies;
import io.cairn.snapshot.digest.KeyCopies.Copy;
import io.cairn.snapshot.digest.KeyDigests;
import io.cairn.snapshot.digest.KeyText;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads several dump files, such as those of the shards of a cluster, into one keyspace. They may be compressed.
 *
 * <ol>
 *   <li>Read all files, which verifies them, and find the keys, libraries and indexes that more than one file has.
 *   <li>Choose one copy of each, or fail if the copies differ and there is no {@link Preference}. Also fail if
 *       a {@linkplain ShardCoverage shard is missing}.
 *   <li>Read the files again, and load everything except the other copies.
 * </ol>
 *
 * <p>The sink therefore receives each key once, and nothing if any file is invalid. The choice depends only on the files
 * and the start time of the load, so a resumed load repeats the first two steps and continues the third.
 *
 * <p>Positions refer to the concatenation of the uncompressed RDB data. A key is identified by the position at which the
 * previous key of its file ends, because that is known before the key is read.
 *
 * <p><i>Confined to the loading thread; any thread may call {@link #checkedShare}.</i>
 */
public final class DumpMerge implements InitialData {
    private static final Logger LOG = LoggerFactory.getLogger(DumpMerge.class);
    private static final int PROGRESS_EACH = 1024;
    private static final String SAVE_DUMPS = "append-only and command files cannot be merged with other files, because"
            + " their commands could change the keys of those; have each server SAVE a dump file";

    /**
     * What the operator accepts.
     *
     * @param allowsMissingShards whether the files may be those of only some shards of a cluster
     */
    public record Rules(Preference preference, boolean allowsMissingShards) {}

    private final DataFiles data;
    private final List<DumpReader> readers = new ArrayList<>();
    private final RdbReadOptions options;
    private final Rules rules;
    private final Path temporary;
    private final Loading loading;
    private final LoadSteps steps;
    private final ShardCoverage coverage = new ShardCoverage();

    /** The position of each file, followed by the total length. */
    private final long[] starts;

    /** The file that supplies each library. */
    private final Map<String, Integer> libraries = new HashMap<>();

    /** The file that supplies each search index. */
    private final Map<String, Integer> searchIndexes = new HashMap<>();

    private @Nullable Difference firstConflict;
    private long conflicts;
    private long duplicates;
    private long expired;

    /** @param temporary the directory in which the names of the keys are sorted */
    public DumpMerge(
            DataFiles data, RdbReadOptions options, Rules rules, Path temporary, Loading loading, LoadSteps steps)
            throws IOException {
        this.data = data;
        this.options = options;
        this.rules = rules;
        this.temporary = temporary;
        this.loading = loading;
        this.steps = steps;
        this.starts = new long[data.files().size() + 1];
        for (Path file : data.files()) {
            readers.add(new DumpReader(file));
        }
    }

    /**
     * Returns whether the files need this class instead of {@link FileLoad}, because there are several dump files or a
     * compressed one.
     *
     * @throws IOException if they do, and one of them is not a dump file of a supported version
     */
    public static boolean isNeeded(DataFiles data) throws IOException {
        int dumps = 0;
        boolean isAnyCompressed = false;
        for (Path file : data.files()) {
            DumpReader reader = new DumpReader(file);
            if (reader.isDump()) {
                dumps++;
                isAnyCompressed |= reader.isCompressed();
            }
        }
        if (dumps < 2 && !isAnyCompressed) {
            return false;
        }
        for (Path file : data.files()) {
            DumpReader reader = new DumpReader(file);
            if (!reader.isDump()) {
                throw new IOException("file " + file + " is not a dump file: " + SAVE_DUMPS);
            }
            try {
                reader.checkHeader();
            } catch (IOException e) {
                throw invalid(file, e);
            }
        }
        return true;
    }

    private static IOException invalid(Path file, IOException cause) {
        return new IOException("file " + file + " cannot be loaded: " + cause.getMessage(), cause);
    }

    /** The number of keys that several files have with the same content. Libraries and indexes do not count. */
    public long duplicates() {
        return duplicates;
    }

    /** The number of keys, libraries and indexes that differ between files. */
    public long conflicts() {
        return conflicts;
    }

    /** The number of keys that were skipped because they had expired. */
    public long expired() {
        return expired;
    }

    /** The progress of the first step, from 0 to 1. It is valid until {@link Loading} has a total. */
    public double checkedShare() {
        return readers.stream().mapToDouble(DumpReader::share).average().orElse(0);
    }

    @Override
    public void into(EntrySink sink) throws IOException {
        String identity = data.identity();
        try (ExternalSort skipped = new ExternalSort(temporary)) {
            findCopies(skipped);
            Selection selection = new Selection(sink, skipped.sorted());
            for (int i = 0; i < readers.size(); i++) {
                if (selection.resumedAt < starts[i + 1]) {
                    selection.load(i);
                }
            }
        }
        if (!data.identity().equals(identity)) {
            throw new IOException("a file was modified during the load: load copies that no server writes to");
        }
        steps.keysEnd(starts[readers.size()]);
    }

    // ---- finding the copies

    private void findCopies(ExternalSort skipped) throws IOException {
        try (KeyCopies keys = new KeyCopies(data.files(), temporary)) {
            for (int i = 0; i < readers.size(); i++) {
                starts[i + 1] = starts[i] + new Check(i).run(keys);
            }
            requireAllShards();
            keys.forEach((db, name, copies) -> {
                List<Copy> live = Preference.live(copies, steps.begunMillis());
                if (live.isEmpty()) {
                    return;
                }
                Copy chosen = rules.preference.choose(live);
                if (db == KeyDigests.LIBRARIES) {
                    chooseLibrary(new String(name, StandardCharsets.US_ASCII), chosen, copies.size());
                } else if (db == KeyDigests.INDEXES) {
                    chooseSearchIndex(name, chosen, copies.size());
                }
                if (live.size() == 1) {
                    return; // the load skips expired copies anyway
                }
                boolean isKey = db >= 0;
                Copy differing = Preference.differing(live);
                if (differing == null) {
                    duplicates += isKey ? 1 : 0;
                } else if (conflicts++ == 0) {
                    firstConflict = keys.conflict(db, name, live.get(0), differing);
                }
                for (Copy copy : live) {
                    if (isKey && copy.file() != chosen.file()) {
                        skipped.add(ByteBuffer.allocate(Long.BYTES)
                                .putLong(copy.position())
                                .array());
                    }
                }
            });
        }
        if (conflicts > 0 && rules.preference == Preference.NONE) {
            throw new IOException(firstConflict + (conflicts == 1 ? "" : ", and " + (conflicts - 1) + " more differ")
                    + "; save the files while no key is migrating, or choose the file that wins with --prefer first or"
                    + " --prefer last");
        }
    }

    /** A resumed load has been accepted before, and a failure here would discard its progress. */
    private void requireAllShards() throws IOException {
        if (!rules.allowsMissingShards && steps.position() == 0) {
            coverage.requireAllShards();
        }
    }

    private void chooseLibrary(String name, Copy chosen, int copies) {
        libraries.put(name, chosen.file());
        if (copies < readers.size()) {
            LOG.warn(
                    "only some files have this function library; check with FUNCTION LIST that no other library registers"
                            + " the same functions library={} file={}",
                    name,
                    data.files().get(chosen.file()));
        }
    }

    private void chooseSearchIndex(byte[] name, Copy chosen, int copies) {
        searchIndexes.put(ByteText.of(name), chosen.file());
        if (copies < readers.size()) {
            LOG.warn(
                    "only some files have this search index, but it will cover the keys of all index={} file={}",
                    KeyText.of(name),
                    data.files().get(chosen.file()));
        }
    }

    /** The first reading of one file. */
    private final class Check implements RdbEvents {
        private final int index;
        private long keyStart;
        private boolean isAppendOnly;

        Check(int index) {
            this.index = index;
            this.keyStart = starts[index];
        }

        /** Returns the length of the RDB data. */
        long run(KeyCopies keys) throws IOException {
            Path file = data.files().get(index);
            EntrySink sink = new FilteringSink(keys.sink(index, () -> keyStart, -1)) {
                @Override
                protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                    coverage.add(index, key);
                    return true;
                }

                // The keys of these slots are incomplete, and a node that is not importing them deletes them.
                @Override
                public void arriving(String move, BitSet slots) throws IOException {
                    throw new IOException("it was saved during a slot migration; save all shards again after that");
                }
            };
            try {
                DumpReader.Extent extent = readers.get(index).read(sink, this, options, 0, -1);
                if (isAppendOnly) {
                    throw new IOException(SAVE_DUMPS);
                }
                if (extent.ignoredBytes() > 0) {
                    LOG.warn(
                            "ignoring bytes after the end of the dump file file={} bytes={}",
                            file,
                            extent.ignoredBytes());
                }
                return extent.bytes();
            } catch (IOException e) {
                throw invalid(file, e);
            }
        }

        @Override
        public void aux(String name, byte[] value) {
            isAppendOnly |= RdbEvents.announcesCommands(name, value);
        }

        @Override
        public void slotRecord() {
            coverage.slotRecord();
        }

        @Override
        public void key(int db, long position) {
            keyStart = starts[index] + position;
        }

        @Override
        public void unsupported(int db, byte[] key, String type, long bytes) {
            // The second reading logs it.
        }

        @Override
        public void unsupportedModuleData(String type, long bytes) {
            // The second reading logs it.
        }
    }

    // ---- loading

    /** Passes on the chosen copies that have not expired. */
    private final class Selection extends FilteringSink implements RdbEvents {
        private final ExternalSort.Records skipped;
        private final long resumedAt = steps.position();
        private final int resumedDb = steps.db();
        private long nextSkipped = -1;
        private int index;
        private long keyStart;
        private long keys;

        Selection(EntrySink sink, ExternalSort.Records skipped) {
            super(sink);
            this.skipped = skipped;
        }

        void load(int file) throws IOException {
            index = file;
            keyStart = Math.max(resumedAt, starts[file]);
            loading.reached(keyStart, starts[readers.size()]);
            try {
                readers.get(file).read(this, this, options, keyStart - starts[file], resumedDb);
            } catch (IOException e) {
                throw invalid(data.files().get(file), e);
            }
            loading.reached(starts[file + 1], starts[readers.size()]);
        }

        @Override
        protected boolean accepts(int db, byte[] key, long expireAtMillis) {
            while (nextSkipped < keyStart) {
                byte[] next = skipped.next();
                nextSkipped =
                        next == null ? Long.MAX_VALUE : ByteBuffer.wrap(next).getLong();
            }
            if (nextSkipped == keyStart) {
                return false;
            }
            boolean isExpired = expireAtMillis >= 0 && expireAtMillis <= steps.begunMillis();
            expired += isExpired ? 1 : 0;
            return !isExpired;
        }

        @Override
        public void library(byte[] code) throws IOException {
            if (libraries.getOrDefault(FunctionLibrary.of(code).name(), index) == index) {
                super.library(code);
            }
        }

        @Override
        public void index(IndexDefinition definition) throws IOException {
            if (searchIndexes.getOrDefault(definition.name(), index) == index) {
                super.index(definition);
            }
        }

        @Override
        public void key(int db, long position) {
            keyStart = starts[index] + position;
            steps.reached(keyStart, db);
            if (++keys % PROGRESS_EACH == 0) {
                loading.reached(keyStart, starts[readers.size()]);
            }
        }
    }
}
