package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.keyspace.state.DialectUsage;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.UsageClock;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.files.LocalFiles;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A new generation that is being filled beside the current one, by a full resync, a load or a restore. Until it becomes
 * current, a crash leaves the existing data unchanged.
 *
 * <ol>
 *   <li><b>Create</b> it, or {@link #resume} the one that the {@link ResumeNote} names.
 *   <li><b>Fill</b> it with complete keys ({@link #beginKeys}), with files ({@link #rowsDirectory}), and then with
 *       commands ({@link #openRows}). The applied offset of the rows serves as the position in the input, so rows and
 *       position reach the disk atomically. Anything else that a later attempt needs is {@linkplain #record recorded}
 *       in the note.
 *   <li><b>Publish</b> it: with {@link io.cairn.engine.Engine#install} in a running engine, otherwise with
 *       {@link #publish}. Or {@link #suspend} it for a later attempt, or {@link #close} it, which deletes it.
 * </ol>
 *
 * <p>Any thread may call {@link #part} and {@link #cancel}.
 *
 * <p><i>Confined to one loading thread at a time.</i>
 */
public final class Staging implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Staging.class);

    /** The size of the range of versions that each {@link Part} owns. */
    private static final long VERSIONS_PER_PART = 1L << 32;

    private enum Phase {
        FILLING,
        COMPLETE,
        /** The generation has been handed to the engine, or has become current. */
        PUBLISHED,
        CLOSED
    }

    private final DataDirectory data;
    private final EngineOptions options;
    private final Limits limits;
    private final String name;
    private final ReceivedAccesses accesses;
    private final StepObserver steps;
    private volatile UsageClock.@Nullable Form usageForm;
    private volatile @Nullable ResumeNote note;
    private volatile @Nullable AppliedState state;
    private volatile @Nullable Loader loader;
    private volatile @Nullable BulkLoad bulk;
    private volatile @Nullable RowStore store;
    private volatile @Nullable Wal wal;
    private volatile @Nullable Image image;
    private volatile Phase phase = Phase.FILLING;

    private Staging(
            DataDirectory data,
            EngineOptions options,
            Limits limits,
            String name,
            @Nullable ResumeNote note,
            StepObserver steps) {
        this.data = data;
        this.options = options;
        this.limits = limits;
        this.name = name;
        this.accesses = new ReceivedAccesses(data.generation(name));
        this.note = note;
        this.steps = steps;
    }

    // ---- create or resume

    /** Creates a generation in a running engine. It can be resumed only after a call of {@link #record}. */
    public static Staging create(DataDirectory data, EngineOptions options, Limits limits) throws IOException {
        return new Staging(data, options, limits, data.newGeneration(), null, StepObserver.NONE);
    }

    /**
     * Creates a resumable generation in a directory that no engine has open, and deletes any unfinished one. A load
     * keeps the current generation until the new one replaces it; a restore does not.
     */
    public static Staging createOffline(
            DataDirectory data,
            EngineOptions options,
            ResumeNote.Kind kind,
            String progress,
            String input,
            StepObserver steps)
            throws IOException {
        // First, so that the files which a crash leaves are recognized.
        data.note(new ResumeNote(ResumeNote.NO_GENERATION, kind, progress, input));
        steps.at(Step.NOTE_WRITTEN);
        DataDirectory.Current current = kind == ResumeNote.Kind.RESTORE ? null : data.current();
        if (current == null) {
            data.announceFirst();
        }
        data.deleteLeftovers(
                current == null || current.stage() == DataDirectory.Stage.MAKING ? null : current.generation());
        Staging staging = new Staging(data, options, options.limits(), data.newGeneration(), null, steps);
        LocalFiles.createDirectories(staging.rowsDirectory());
        staging.record(kind, progress, input);
        return staging;
    }

    /** Returns the generation that a note names. It opens no file. */
    public static Staging resume(DataDirectory data, EngineOptions options, Limits limits, ResumeNote note) {
        return new Staging(data, options, limits, note.generation(), note, StepObserver.NONE);
    }

    /** Like {@link #resume}, in a directory that no engine has open. */
    public static Staging resumeOffline(
            DataDirectory data, EngineOptions options, ResumeNote note, StepObserver steps) {
        return new Staging(data, options, options.limits(), note.generation(), note, steps);
    }

    /** Durably writes the resume note. */
    public void record(ResumeNote.Kind kind, String progress, String input) throws IOException {
        ResumeNote next = new ResumeNote(name, kind, progress, input);
        note = next; // first, because the file may exist even if writing it fails
        data.note(next);
        steps.at(Step.NOTE_WRITTEN);
    }

    /** Returns the resume note, which must have been recorded. */
    public ResumeNote note() {
        return Objects.requireNonNull(note, "nothing has been recorded");
    }

    /** Returns the generation's directory. The caller must delete its own files there before it publishes. */
    public Path directory() {
        return data.generation(name);
    }

    /** Durably records the data set that the generation belongs to, or null if that is unknown. */
    public void dataSet(@Nullable String id) throws IOException {
        new DataSetId(directory()).set(id);
    }

    /** Returns the directory of the row store. */
    public Path rowsDirectory() {
        return data.store(name);
    }

    /** Reads the applied state that an earlier attempt made durable, or returns null if there is none. */
    public @Nullable AppliedState storedState() throws IOException {
        if (!Files.exists(rowsDirectory().resolve("CURRENT"))) {
            return null;
        }
        try (RowView rows = RocksRowStore.openReadOnly(rowsDirectory(), options.rocks())) {
            return StateRows.read(rows, options.databases());
        }
    }

    /** Returns the applied state of the keys or rows that are being filled. */
    public AppliedState state() {
        return Objects.requireNonNull(state, "nothing is being filled");
    }

    // ---- fill with keys

    /** Starts loading keys into an empty row store, under the given replication ID. */
    public void beginKeys(String id, long offset) throws IOException {
        LocalFiles.deleteRecursively(rowsDirectory());
        state = AppliedState.empty(WalIdentity.of(id), options.databases(), options.slots(), offset, -1);
        if (options.memory()) {
            store = new MemoryRowStore();
        } else {
            use(BulkLoad.begin(LocalFiles.createDirectories(rowsDirectory()), options.rocks()));
        }
        loader = newLoader(state());
    }

    /** Continues loading keys after the {@link #storedState}. */
    public void resumeKeys(AppliedState stored) {
        state = stored;
        use(BulkLoad.resume(rowsDirectory(), options.rocks(), stored.versions()));
        loader = newLoader(stored);
    }

    private void use(BulkLoad load) {
        load.beforeSystemRows(() -> steps.at(Step.KEYS_INGESTED));
        bulk = load;
    }

    private Loader newLoader(AppliedState into) {
        return new Loader(rows(), into, limits, into.versions(), (key, db) -> {}, this::accessed);
    }

    /** Keeps the access statistics that arrive with the keys from now on, for a policy of the given form. */
    public Staging keepingAccesses(UsageClock.Form form) {
        usageForm = form;
        return this;
    }

    /** The access statistics that were kept for the disk store. The caller must delete them before it publishes. */
    public ReceivedAccesses accesses() {
        return accesses;
    }

    private void accessed(List<ReceivedAccesses.Entry> entries) {
        UsageClock.Form form = usageForm;
        RowStore memory = store;
        KeyUsage usage = memory == null ? null : memory.usage();
        if (form != null && usage != null) {
            ReceivedAccesses.apply(entries, usage, form);
        } else if (form != null) {
            accesses.append(entries);
        }
    }

    private RowSink rows() {
        BulkLoad loading = bulk;
        return loading != null ? loading : Objects.requireNonNull(store, "no keys are being loaded");
    }

    private Loader loader() {
        return Objects.requireNonNull(loader, "no keys are being loaded");
    }

    /** Returns the sink for the keys. Each key must be sent only once. */
    public EntrySink sink() {
        return loader();
    }

    /** Makes the keys so far durable, together with their position in the input. */
    public void keep(long position, int db) {
        loader().finish(position, db);
        BulkLoad loading = bulk;
        if (loading != null) {
            loading.keep();
        }
    }

    /** Like {@link #keep}, after the last key. It also compacts all files that overlap. */
    public void endKeys(long position, int db) {
        endKeys(position, db, BulkLoad::finishCompacted);
    }

    private void endKeys(long position, int db, Consumer<BulkLoad> finish) {
        loader().finish(position, db);
        loader = null;
        BulkLoad loading = bulk;
        if (loading != null) {
            finish.accept(loading);
        }
    }

    // ---- fill with keys in parallel

    /** The number of parts that can be loaded at once with this node's processors and memory. */
    public int parallelism() {
        return BulkLoad.parallelism(options.rocks());
    }

    /** The size of the input of a part whose rows are written as one SST file per column family. */
    public long partBytes() {
        return BulkLoad.tableBytes(options.rocks()) / 2;
    }

    /**
     * Starts a part of the keys, as an alternative to {@link #sink}. Parts own ascending, disjoint ranges of versions,
     * so the files of parts with ascending keys do not overlap.
     *
     * @param number counts from 0
     * @param bySlot whether the keys ascend by slot and name, or else by database and name
     * @param onKey receives the name and the database of each key
     */
    public Part part(int number, boolean bySlot, ObjIntConsumer<byte[]> onKey) {
        return new Part(number, bySlot == options.slots(), onKey);
    }

    /** Like {@link #part}, for keys in any order. Call {@link #requireDistinctKeys} after the last commit. */
    public Part unorderedPart(int number) {
        return new Part(number, false, (key, db) -> {});
    }

    /** Throws if the committed parts had a key more than once. It reads the names of all keys. */
    public void requireDistinctKeys() throws IOException {
        BulkLoad loading = bulk;
        long distinct = loading != null ? loading.countKeys() : countKeys(Objects.requireNonNull(store));
        if (distinct != state().allKeys()) {
            throw new IOException("the snapshot has duplicate keys: " + distinct + " of its " + state().allKeys()
                    + " keys are distinct");
        }
    }

    private long countKeys(RowView rows) {
        long count = 0;
        for (int namespace : state().namespaces()) {
            byte[] from = SystemRows.namespaceStart(namespace);
            byte[] to = SystemRows.namespaceStart(namespace + 1);
            try (RowCursor keys = rows.cursor(Family.META, from, to, ReadMode.DISK_ONCE)) {
                for (keys.seekToFirst(); keys.valid(); keys.next()) {
                    count++;
                }
            }
        }
        return count;
    }

    /** Keys that one thread loads. They count as loaded after {@link #flush} and {@link #commit}. */
    public final class Part implements Closeable {
        private final int number;
        private final AppliedState counts;
        private final BulkLoad.@Nullable Writer files;
        private final Loader keys;

        private Part(int number, boolean keysAscend, ObjIntConsumer<byte[]> onKey) {
            BulkLoad loading = bulk;
            BulkLoad.Writer writer = loading == null ? null : loading.newWriter(keysAscend);
            this.number = number;
            this.counts = AppliedState.empty(state().identity(), options.databases(), options.slots(), 0, -1);
            this.files = writer;
            this.keys = new Loader(
                    writer == null ? rows() : writer,
                    counts,
                    limits,
                    number * VERSIONS_PER_PART,
                    onKey,
                    Staging.this::accessed);
        }

        /** Returns the sink for the keys. */
        public EntrySink sink() {
            return keys;
        }

        /** Makes the rows durable after the last key. */
        public void flush() {
            keys.flush();
            if (files != null) {
                files.flush();
            }
        }

        /** Releases the files of an incomplete part. A flushed one can still be committed. */
        @Override
        public void close() throws IOException {
            if (files != null) {
                files.close();
            }
        }

        /**
         * Durably adds the key counts to the applied state, whose offset becomes the number of committed parts. Parts
         * must be committed in order, one at a time.
         */
        public void commit() {
            state().add(counts, keys.versions());
            keep(number + 1L, -1);
        }
    }

    // ---- fill with commands

    /**
     * Opens the row store for commands, which are not logged. A flush of the store makes them durable. An image among
     * the files in {@link #rowsDirectory} is converted first.
     */
    public Keyspace openRows() throws IOException {
        // Commands since the last flush are executed again, so their effects must not be recovered from the journal, as
        // they would be under the same boot ID.
        String noBoot = UUID.randomUUID().toString();
        if (Files.exists(rowsDirectory().resolve(Image.FILE))) {
            Path aside = data.temporary(name + ".image");
            Files.move(rowsDirectory().resolve(Image.FILE), aside);
            try (RowStore loaded = RocksRowStore.open(rowsDirectory(), options.rocks(), noBoot)) {
                Image.load(aside, loaded);
                loaded.flush();
            }
            Files.delete(aside);
        }
        LocalFiles.sync(rowsDirectory());
        RowStore opened = RocksRowStore.open(rowsDirectory(), options.rocks(), noBoot);
        store = opened;
        return new Keyspace(opened, null, readState(opened));
    }

    private AppliedState readState(RowStore rows) throws IOException {
        AppliedState stored = StateRows.read(rows, options.databases());
        if (stored == null) {
            throw new IOException(
                    "the files in " + rowsDirectory() + " have no applied state: they are not a Cairn data store");
        }
        state = stored;
        return stored;
    }

    // ---- publish

    /**
     * Persists all keys after the last one has been received. This is the slow part of an installation.
     *
     * @param offset the replication offset of the keys
     * @param streamDb the database that the stream has selected at that offset, or -1 for none
     */
    public void complete(long offset, int streamDb) throws IOException {
        if (phase != Phase.FILLING) {
            throw new IllegalStateException("staging is finished or closed");
        }
        endKeys(offset, streamDb, BulkLoad::finish);
        RowStore memory = store;
        if (memory != null) {
            image = Generation.firstImage(data, options, name, memory, offset);
        }
        if (options.log()) {
            createWal();
        }
        phase = Phase.COMPLETE;
    }

    /** Like {@link #complete(long, int)}, at the offset that {@link #beginKeys} was given. */
    public void complete(int streamDb) throws IOException {
        complete(state().offset(), streamDb);
    }

    /**
     * Like {@link #complete(long, int)}, for the verified files of a primary's checkpoint in {@link #rowsDirectory}.
     *
     * @throws IOException if they are not the data at the given position
     */
    public void completeFiles(String id, long offset, int streamDb) throws IOException {
        AppliedState stored = storedState();
        if (stored == null
                || !stored.identity().id().equals(id)
                || stored.offset() != offset
                || stored.streamDb() != streamDb
                || stored.hasSlots() != options.slots()) {
            throw new IOException(
                    "the received files do not hold the announced data of id " + id + " at offset " + offset);
        }
        stored.restored(WalIdentity.of(id)); // this node has no WAL under the primary's former IDs
        state = stored;
        createWal();
        LocalFiles.sync(directory());
        phase = Phase.COMPLETE;
    }

    private void createWal() throws IOException {
        AppliedState at = state();
        LocalFiles.deleteRecursively(data.wal(name)); // an earlier attempt may have created it
        Wal created = Generation.openWal(
                data, options, name, at.offset(), at.streamDb(), at.identity().id());
        wal = created;
        if (at.identity().previousId() != null) {
            created.identity(at.identity());
        }
        created.sync();
    }

    /** Opens the generation for a running engine. The caller makes it current or deletes it, and then calls close. */
    public Generation finish() throws IOException {
        if (phase != Phase.COMPLETE) {
            complete(-1);
        }
        RowStore loaded = store;
        RowStore opened = loaded == null ? Generation.openStore(data, options, name) : loaded;
        store = opened;
        WalIdentity identity = state().identity();
        AppliedState stored = readState(opened);
        stored.restored(identity);
        Generation generation = Generation.running(data, options, name, new Keyspace(opened, wal, stored), image);
        Wal log = wal;
        if (log != null) { // the dialects in CURRENT are those of the WAL that this one replaces
            generation.keyspace().dialects(new DialectUsage(DialectHistory.NONE, log::start, data::recordDialects));
        }
        phase = Phase.PUBLISHED;
        return generation;
    }

    /** Makes the {@linkplain #openRows rows} the current generation of a primary, and deletes the previous one. */
    public void publish() throws IOException {
        Files.deleteIfExists(data.standby(name)); // an earlier attempt may have restored a replica
        publish(DataDirectory.Stage.PRIMARY);
    }

    /** Like {@link #publish()}, for a replica that does not know its primary yet. */
    public void publishAsStandby() throws IOException {
        LocalFiles.write(data.standby(name), new byte[0]);
        publish(DataDirectory.Stage.REPLICA);
    }

    private void publish(DataDirectory.Stage stage) throws IOException {
        Objects.requireNonNull(store, "the rows are not open").flush();
        createWal();
        closeFiles();
        phase = Phase.PUBLISHED;
        LocalFiles.sync(directory());
        steps.at(Step.BEFORE_CURRENT);
        data.current(name, stage);
        steps.at(Step.AFTER_CURRENT);
        data.deleteLeftovers(name);
    }

    // ---- give up

    /** Makes the threads that load keys fail soon. */
    public void cancel() {
        BulkLoad loading = bulk;
        if (loading != null) {
            loading.close();
        }
    }

    private void closeFiles() throws IOException {
        cancel();
        RowStore open = store;
        Wal log = wal;
        store = null;
        wal = null;
        try (log) {
            if (open != null) {
                open.close();
            }
        }
    }

    /** Closes the files and keeps them for a later attempt. A generation without a resume note is deleted. */
    public void suspend() throws IOException {
        if (note == null) {
            close();
        } else if (phase == Phase.FILLING || phase == Phase.COMPLETE) {
            phase = Phase.CLOSED;
            closeFiles();
        }
    }

    /** Deletes the generation unless it has been published or suspended, and the resume note unless it is suspended. */
    @Override
    public void close() {
        Phase before = phase;
        phase = Phase.CLOSED;
        try {
            if (before == Phase.FILLING || before == Phase.COMPLETE) {
                discard();
            } else if (before == Phase.PUBLISHED && note != null) {
                data.deleteNote();
            }
        } catch (IOException | StorageException e) {
            LOG.warn(
                    "failed to delete an unused copy of the data; the next start will delete it generation={}",
                    name,
                    e);
        }
    }

    private void discard() throws IOException {
        try {
            if (note != null) {
                data.deleteNote(); // first, because a partly deleted generation must not be resumed
            }
        } finally {
            closeFiles();
        }
        data.delete(name);
    }
}
