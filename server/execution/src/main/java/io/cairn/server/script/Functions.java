package io.cairn.server.script;

import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.types.Libraries;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.command.functions.FunctionEngine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index of the functions of all libraries currently stored with the keyspace.
 *
 * <p>Libraries are stored as rows, which change through commands, the replication stream or a full resync. The index is
 * valid for one version of these rows and is rebuilt after a change. Function names are case-insensitive.
 *
 * <p><i>Thread-safe.</i>
 */
final class Functions implements FunctionEngine {
    private static final Logger LOG = LoggerFactory.getLogger(Functions.class);

    /** @param isComplete false if a library could not be loaded because other scripts used the memory */
    private record State(
            long changes,
            List<FunctionLibrary> libraries,
            long textBytes,
            Map<String, Function> byName,
            boolean isComplete) {}

    private final Scripts scripts;
    private final Interpreters interpreters;
    private final CompiledLibraries compiled;
    private final HeapAccount heap;
    private volatile State state = new State(-1, List.of(), 0, Map.of(), true);

    Functions(Scripts scripts, Interpreters interpreters, CompiledLibraries compiled, HeapAccount heap) {
        this.scripts = scripts;
        this.interpreters = interpreters;
        this.compiled = compiled;
        this.heap = heap;
    }

    /** The function of that name, or null. */
    @Nullable
    Function find(CommandBatch batch, String name) {
        batch.dependencies().readsLibraries();
        if (batch.isExclusive()) {
            return read(batch).byName().get(folded(name)); // the batch may have changed libraries itself
        }
        State now = state(batch);
        Function function = now.byName().get(folded(name));
        if (function != null || now.isComplete()) {
            return function;
        }
        now = read(batch);
        state = now;
        return now.byName().get(folded(name));
    }

    private State state(CommandBatch batch) {
        State now = state;
        long changes = CommittableBatch.of(batch).context().systemChanges();
        if (now.changes() != changes) {
            now = read(batch);
            state = now;
        }
        return now;
    }

    /** Counts the libraries and functions. Without a batch, it uses the index as last built. */
    Scripts.FunctionCounts counts(@Nullable CommandBatch batch) {
        State now = batch == null ? state : stateForStatistics(batch);
        return new Scripts.FunctionCounts(now.libraries().size(), now.byName().size(), now.textBytes());
    }

    /** The libraries of the index, or null unless it was built for this version of their rows. */
    @Nullable
    List<FunctionLibrary> cached(long changes) {
        State now = state;
        return now.changes() == changes ? now.libraries() : null;
    }

    /** Statistics never wait for replicas. */
    private State stateForStatistics(CommandBatch batch) {
        Dependency client = batch.dependencies().switchTo(null);
        try {
            return state(batch);
        } finally {
            batch.dependencies().switchTo(client);
        }
    }

    private State read(CommandBatch batch) {
        Map<String, Function> found = new HashMap<>();
        long changes = CommittableBatch.of(batch).context().systemChanges();
        Collection<FunctionLibrary> libraries = Libraries.all(batch);
        retain(libraries.stream());
        long textBytes = 0;
        boolean isComplete = true;
        for (FunctionLibrary library : libraries) {
            textBytes += library.code().length;
            try {
                register(library, true).forEach(function -> found.put(folded(function.name()), function));
            } catch (CommandException e) {
                logFailure(library, e);
                isComplete &= !LuaMemory.isShortage(e.reply());
            }
        }
        heap.resize(compiled.bytes());
        return new State(changes, libraries.stream().map(compiled::shared).toList(), textBytes, found, isComplete);
    }

    /** Releases the code and the Lua state of all other libraries. */
    private void retain(Stream<FunctionLibrary> libraries) {
        compiled.retain(libraries.map(FunctionLibrary::name).collect(Collectors.toSet()));
        interpreters.dropStaleLibraries();
        heap.resize(compiled.bytes());
    }

    /**
     * Runs a library's code and returns the functions that it registers.
     *
     * @throws CommandException if the code fails
     */
    private List<Function> register(FunctionLibrary library, boolean isAccepted) {
        return interpreters.with(interpreter -> interpreter.functions(library, isAccepted));
    }

    private static String folded(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the functions of a stored library, or none if it fails to load. The server that it came from accepted it,
     * but may have a more capable engine.
     */
    private List<Function> load(FunctionLibrary library) {
        try {
            return register(library, true);
        } catch (CommandException e) {
            logFailure(library, e);
            return List.of();
        }
    }

    private static void logFailure(FunctionLibrary library, CommandException failure) {
        LOG.warn("cannot load function library name={} reason=\"{}\"", library.name(), failure.reply());
    }

    @Override
    public void check(FunctionLibrary library, Collection<FunctionLibrary> others, boolean isAccepted) {
        retain(Stream.concat(Stream.of(library), others.stream()));
        List<Function> added = register(library, isAccepted);
        if (added.isEmpty()) {
            throw new CommandException("ERR No functions registered");
        }
        for (FunctionLibrary other : others) {
            for (Function function : load(other)) {
                if (added.stream().anyMatch(one -> folded(one.name()).equals(folded(function.name())))) {
                    throw new CommandException("ERR Function " + function.name() + " already exists");
                }
            }
        }
    }

    @Override
    public void checkMemory() {
        if (compiled.bytes() > heap.limitBytes()) {
            throw new CommandException(
                    "OOM function libraries may take at most " + heap.limitBytes() + " bytes of the heap");
        }
        if (!heap.tryResize(compiled.bytes())) {
            throw new CommandException("OOM " + heap.storedLimitText());
        }
    }

    @Override
    public List<Described> functions(FunctionLibrary library) {
        List<Described> described = new ArrayList<>();
        for (Function function : load(library)) {
            byte[] description = function.description();
            described.add(new Described(
                    function.name(),
                    description == null ? Reply.NULL : Reply.bulk(description),
                    function.flags().names()));
        }
        return described;
    }

    @Override
    public List<Running> running() {
        return scripts.runningFunctions();
    }

    @Override
    public boolean kill() {
        return scripts.kill(ScriptRun.Kind.FUNCTION);
    }
}
