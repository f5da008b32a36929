package io.cairn.server.script;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Interpreters, as many as threads have used them at a time.
 *
 * <p><i>Thread-safe.</i>
 */
final class Interpreters {
    private static final int MOST_KEPT_KIB = 64 << 10;
    private static final int MOST_GROWTH_KIB = 1 << 10;
    private static final int MOST_IDLE = 64;

    /** Those that nobody uses, each where the thread looks first that has used it: its processor has that one's memory at hand. */
    private final AtomicReferenceArray<@Nullable Interpreter> idle = new AtomicReferenceArray<>(MOST_IDLE);

    private final LongAdder luaKibibytes = new LongAdder();
    private final Set<Interpreter> all = ConcurrentHashMap.newKeySet();

    private final Supplier<Interpreter> factory;

    Interpreters(Supplier<Interpreter> factory) {
        this.factory = factory;
    }

    /** What is done with an interpreter. */
    interface Work<T> {
        T with(Interpreter interpreter);
    }

    <T> T with(Work<T> work) {
        Interpreter interpreter = borrow();
        try {
            return work.with(interpreter);
        } finally {
            giveBack(interpreter, ownPlace());
        }
    }

    private Interpreter borrow() {
        int own = ownPlace();
        for (int i = 0; i < MOST_IDLE; i++) {
            int place = (own + i) % MOST_IDLE;
            Interpreter interpreter = idle.get(place) == null ? null : idle.getAndSet(place, null);
            if (interpreter != null) {
                return interpreter;
            }
        }
        Interpreter interpreter = factory.get();
        all.add(interpreter);
        return interpreter;
    }

    private static int ownPlace() {
        return (int) (Thread.currentThread().getId() % MOST_IDLE);
    }

    private void giveBack(Interpreter interpreter, int place) {
        int growth = interpreter.growth();
        if (growth > MOST_GROWTH_KIB) {
            // The next script would find room for as much again before it is asked to leave an event loop.
            interpreter.collect();
            growth += interpreter.growth();
        }
        if (growth != 0) {
            luaKibibytes.add(growth);
        }
        if (interpreter.kibibytes() > MOST_KEPT_KIB) {
            discard(interpreter);
            return;
        }
        for (int i = 0; i < MOST_IDLE; i++) {
            if (idle.compareAndSet((place + i) % MOST_IDLE, null, interpreter)) {
                return;
            }
        }
        discard(interpreter);
    }

    private void discard(Interpreter interpreter) {
        all.remove(interpreter);
        luaKibibytes.add(-interpreter.kibibytes());
        interpreter.close();
    }

    /** Forgets what libraries of functions have kept in variables. */
    void flush() {
        for (int i = 0; i < MOST_IDLE; i++) {
            Interpreter old = idle.getAndSet(i, null);
            if (old != null) {
                discard(old);
            }
        }
    }

    /** Has the idle interpreters release the libraries that were deleted or replaced. Libraries change only while no script runs. */
    void dropStaleLibraries() {
        for (int i = 0; i < MOST_IDLE; i++) {
            Interpreter interpreter = idle.getAndSet(i, null);
            if (interpreter != null) {
                interpreter.dropStaleLibraries();
                giveBack(interpreter, i);
            }
        }
    }

    /** What runs. */
    Stream<ScriptRun> running() {
        return all.stream().map(Interpreter::running).filter(Objects::nonNull);
    }

    /** Bytes that Lua has allocated, garbage included, as of the last run of each. */
    long luaBytes() {
        return luaKibibytes.sum() << 10;
    }
}
