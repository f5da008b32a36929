package io.cairn.server.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An instance of the Lua interpreter (a Lua state), which executes compiled code.
 *
 * <p>Calls between Lua functions do not use the Java stack. Java functions that call Lua functions do, and their
 * nesting is limited. Work is counted in steps, and the {@link Watch} is called at a fixed step interval.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class Lua extends Operations {
    private static final int MAX_CALLS = 16_384;
    private static final int DEEP = 100; // call depth from which frames count as memory
    private static final int MAX_NESTED = 200;
    private static final int STEPS = 1000; // steps between two calls of the watch
    private static final int STEP_BYTES = 16; // bytes copied per step
    private static final int FRAME_BYTES = 100;
    private static final int VALUE_BYTES = 8;
    private static final int MANY = 100; // passing more values at once counts as work and memory
    private static final long LARGE_BYTES = 32 << 10;
    private static final Object[] SUSPENDED = new Object[0]; // marks the result of a call that has yielded

    private final List<Object> held = new ArrayList<>(); // values that the host references
    private @Nullable Globals globals; // the environment for code that a script compiles
    private @Nullable Coroutine running;
    private int nested;
    private int steps = STEPS;
    long random = MathLibrary.UNSEEDED; // the state of math.random

    /** Creates an empty state that is monitored by {@code watch}. */
    public Lua(Watch watch) {
        super(watch);
    }

    @Override
    void reach(Memory counted) {
        held.forEach(counted::reach);
        counted.reach(stringMetatable);
        counted.reach(globals);
        counted.reach(frame);
    }

    // ---- host API

    /** Coerces a number or numeric string to a number; null for other values. */
    public static @Nullable Double number(@Nullable Object value) {
        return Conversions.number(value);
    }

    /** Coerces a string or number to a string; null for other values. */
    public static @Nullable LuaString string(@Nullable Object value) {
        return Conversions.string(value);
    }

    /** A new table. */
    public LuaTable table() {
        return new LuaTable(memory);
    }

    /** A new table with the given capacities for its array part and its hash part. */
    public LuaTable table(int listed, int others) {
        return new LuaTable(memory, listed, others);
    }

    /** Wraps bytes in a string and accounts for its memory. */
    public LuaString string(byte[] bytes) {
        memory.addString(bytes.length);
        return LuaString.of(bytes);
    }

    /** Sets the environment for code that scripts compile from now on. */
    public void globals(Globals next) {
        globals = next;
    }

    Globals globals() {
        if (globals == null) {
            throw new IllegalStateException("no globals");
        }
        return globals;
    }

    /** Sets the metatable that all strings share. */
    public void stringMetatable(LuaTable next) {
        stringMetatable = next;
    }

    /** Creates a function from compiled code and an environment. */
    public Closure closure(Prototype code, Globals variables) {
        return new Closure(code, variables, new Cell[0]);
    }

    /** The approximate heap bytes of this state's values, including garbage. */
    public long bytes() {
        return memory.bytes();
    }

    /** Measures the heap bytes of the reachable values. */
    public long measure() {
        return memory.measure();
    }

    /** Ends a run: drops the calls that were aborted by the watch or the host, and the random seed. */
    public void reset() {
        frame = bottom;
        running = null;
        nested = 0;
        steps = STEPS;
        random = MathLibrary.UNSEEDED;
        memory.taken(0);
    }

    /** Adds a value that the host references to the roots of memory accounting. */
    public void hold(Object value) {
        held.add(value);
    }

    /** Removes a value that was added with {@link #hold}. */
    public void release(Object value) {
        held.removeIf(known -> known == value);
    }

    // ---- steps

    /** Counts work. */
    void work(int more) {
        steps -= more;
        if (steps < 0) {
            check();
        }
    }

    @Override
    void copy(long bytes) {
        if (bytes > LARGE_BYTES) {
            watch.checkAllocation(bytes);
        }
        work((int) Math.min(bytes / STEP_BYTES, STEPS));
    }

    private void check() {
        steps = STEPS;
        watch.check();
    }

    // ---- calls

    /**
     * Calls a function from Java. The Java caller counts as one stack level.
     *
     * @return the results
     * @throws LuaError if the function raises an error
     */
    public @Nullable Object[] call(@Nullable Object function, @Nullable Object... args) {
        Frame before = frame;
        frame = new Frame(null, before);
        try {
            return handle(function, args);
        } finally {
            frame = before;
        }
    }

    @Override
    @Nullable
    Object[] handle(@Nullable Object function, @Nullable Object... args) {
        if (nested >= MAX_NESTED - 1) {
            throw error("C stack overflow", frame);
        }
        Frame before = frame;
        Coroutine within = running;
        long taken = memory.taken();
        nested++;
        if (within != null) {
            within.nested++;
        }
        try {
            return invoke(function, args);
        } finally {
            nested--;
            frame = before;
            memory.taken(taken);
            if (within != null) {
                within.nested--;
            }
        }
    }

    private @Nullable Object[] invoke(@Nullable Object function, @Nullable Object[] args) {
        if (function instanceof Closure closure) {
            Frame entry = enter(closure, frame, args);
            entry.isEntry = true;
            return execute(entry);
        } else if (function instanceof Builtin builtin) {
            return all(builtin.body.call(this, args));
        }
        Object handler = metamethod(function, Names.CALL);
        if (!(handler instanceof LuaFunction)) {
            throw wrongType(function, "call", null);
        }
        return invoke(handler, StandardFunctions.with(function, args));
    }

    private static @Nullable Object[] all(@Nullable Object result) {
        return result instanceof Object[] several ? several : new Object[] {result};
    }

    private Frame frameOf(Closure closure, Frame caller) {
        if (caller.depth >= MAX_CALLS) {
            throw error("stack overflow", frame);
        }
        if (--steps < 0) {
            check();
        }
        if (caller.depth >= DEEP) {
            memory.add(FRAME_BYTES + (long) closure.code.registers * VALUE_BYTES);
        }
        return new Frame(closure, caller);
    }

    private Frame enter(Closure closure, Frame caller, @Nullable Object[] args) {
        Frame next = frameOf(closure, caller);
        int parameters = closure.code.parameters;
        System.arraycopy(args, 0, next.registers, 0, Math.min(parameters, args.length));
        if (closure.code.isVararg && args.length > parameters) {
            next.varargs = Arrays.copyOfRange(args, parameters, args.length);
        }
        return next;
    }

    /** Creates the frame for a call from Lua code, whose arguments are in the registers after the function. */
    private Frame enter(Closure closure, Frame caller, int from, int count) {
        if ((count & Code.OPEN) != 0 || closure.code.isVararg) {
            return enter(closure, caller, arguments(caller, from, count));
        }
        Frame next = frameOf(closure, caller);
        int given = Math.min(count, closure.code.parameters);
        @Nullable Object[] there = caller.registers;
        @Nullable Object[] here = next.registers;
        for (int i = 0; i < given; i++) {
            here[i] = there[from + i];
        }
        return next;
    }

    /** The values in {@code count} registers, followed by the open values if the count has the OPEN flag. */
    private @Nullable Object[] arguments(Frame frame, int from, int count) {
        int fixed = count & ~Code.OPEN;
        if (fixed == count) {
            return Arrays.copyOfRange(frame.registers, from, from + count);
        }
        @Nullable Object[] open = frame.open;
        frame.open = Builtin.NOTHING;
        if (fixed == 0) {
            return open;
        }
        if (open.length > MANY) {
            copy((long) open.length * VALUE_BYTES);
            memory.add((long) open.length * VALUE_BYTES * 2);
        }
        Object[] all = new Object[fixed + open.length];
        System.arraycopy(frame.registers, from, all, 0, fixed);
        System.arraycopy(open, 0, all, fixed, open.length);
        return all;
    }

    /** Stores the results of the call that is the frame's last executed instruction. */
    private static void deliver(Frame frame, long call, @Nullable Object result) {
        int wanted = ((int) call & 0xFF) == Code.CALL ? Code.c(call) - 1 : -1;
        if (wanted < 0) {
            frame.open = all(result);
            return;
        }
        @Nullable Object[] registers = frame.registers;
        int a = Code.a(call);
        if (result instanceof Object[] several) {
            for (int i = 0; i < wanted; i++) {
                registers[a + i] = i < several.length ? several[i] : null;
            }
        } else if (wanted > 0) {
            registers[a] = result;
            for (int i = 1; i < wanted; i++) {
                registers[a + i] = null;
            }
        }
    }

    /**
     * Calls a value that is not a Lua closure. Returns the frame of the closure that {@code __call} resolves to, the
     * caller's frame if the call yielded, or null if it has completed.
     */
    private @Nullable Frame callOther(Frame caller, long call) {
        Object function = caller.registers[Code.a(call)];
        @Nullable Object[] args = arguments(caller, Code.a(call) + 1, Code.b(call));
        while (!(function instanceof LuaFunction)) {
            Object handler = metamethod(function, Names.CALL);
            if (!(handler instanceof LuaFunction)) {
                Object name = nameAt(caller);
                throw wrongType(function, "call", name == Compiler.ITERATOR ? null : name);
            }
            args = StandardFunctions.with(function, args);
            function = handler;
        }
        if (function instanceof Closure closure) {
            return enter(closure, caller, args);
        }
        long taken = memory.taken();
        Object result = ((Builtin) function).body.call(this, args);
        memory.taken(taken);
        if (result != SUSPENDED) {
            deliver(caller, call, result);
        }
        return result == SUSPENDED ? caller : null;
    }

    // ---- coroutines

    @Nullable
    Coroutine running() {
        return running;
    }

    /** Suspends the running coroutine. The calling built-in function must return the result of this method. */
    @Nullable
    Object suspend(@Nullable Object[] values) {
        Coroutine thread = running;
        if (thread == null || thread.nested > 0) {
            throw raise(LuaString.latin("attempt to yield across metamethod/C-call boundary"));
        }
        passed = values;
        return SUSPENDED;
    }

    private @Nullable Object @Nullable [] passed; // the values that a coroutine has yielded

    /** Resumes a suspended coroutine until it yields or returns. */
    @Nullable
    Object[] resume(Coroutine thread, @Nullable Object[] args) {
        if (nested >= MAX_NESTED - 1) {
            throw new LuaError(LuaString.latin("C stack overflow"), frame);
        }
        Frame before = frame;
        Coroutine resumer = running;
        if (resumer != null) {
            resumer.state = Coroutine.State.NORMAL;
        }
        nested++;
        running = thread;
        thread.state = Coroutine.State.RUNNING;
        passed = null;
        boolean isSuspended = false;
        try {
            @Nullable Object[] results = go(thread, args);
            isSuspended = results == SUSPENDED && passed != null;
            @Nullable Object[] given = passed;
            passed = null;
            return isSuspended && given != null ? given : results;
        } finally {
            thread.state = isSuspended ? Coroutine.State.SUSPENDED : Coroutine.State.DEAD;
            if (!isSuspended) {
                thread.frame(null);
            }
            if (resumer != null) {
                resumer.state = Coroutine.State.RUNNING;
            }
            running = resumer;
            frame = before;
            nested--;
        }
    }

    private @Nullable Object[] go(Coroutine thread, @Nullable Object[] args) {
        Frame last = thread.frame();
        if (last != null && last.function != null) {
            deliver(last, last.function.code.code[last.next - 1], args);
            return execute(last);
        }
        Frame base = new Frame(null, null);
        frame = base;
        Frame entry = enter(thread.function(), base, args);
        entry.isEntry = true;
        return execute(entry);
    }

    // ---- instructions

    private @Nullable Object[] execute(Frame first) {
        Frame f = first;
        while (true) {
            Closure function = f.function;
            if (function == null) {
                throw new IllegalStateException("frame has no Lua function");
            }
            frame = f;
            final long[] code = function.code.code;
            final @Nullable Object[] k = function.code.constants;
            @Nullable Object[] r = f.registers;
            int next = f.next;
            Frame other = null;
            while (other == null) {
                long word = code[next++];
                f.next = next;
                int a = (int) (word >>> 8) & 0xFFFF;
                int b = (int) (word >>> 24) & 0xFFFFF;
                int c = (int) (word >>> 44);
                switch ((int) word & 0xFF) {
                    case Code.MOVE -> r[a] = r[b];
                    case Code.LOAD -> r[a] = k[(int) (word >>> 32)];
                    case Code.CLEAR -> Arrays.fill(r, a, a + b, null);
                    case Code.GET_UPVALUE -> r[a] = function.outer[b].value;
                    case Code.SET_UPVALUE -> function.outer[a].value = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                    case Code.GET_CELL -> r[a] = ((Cell) r[b]).value;
                    case Code.SET_CELL -> ((Cell) r[a]).value = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                    case Code.NEW_CELL -> r[a] = new Cell(r[a]);
                    case Code.GET_GLOBAL -> {
                        LuaString name = (LuaString) k[b];
                        Object value = function.globals.table.get(name);
                        r[a] = value != null ? value : index(function.globals.table, name, null);
                    }
                    case Code.SET_GLOBAL ->
                        put(function.globals.table, k[b], c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c], null);
                    case Code.GET_FIELD -> {
                        Object value = r[b] instanceof LuaTable table ? table.get((LuaString) k[c]) : null;
                        r[a] = value != null ? value : index(r[b], k[c], f);
                    }
                    case Code.GET -> {
                        Object key = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        Object value = r[b] instanceof LuaTable table ? table.get(key) : null;
                        r[a] = value != null ? value : index(r[b], key, f);
                    }
                    case Code.SET ->
                        put(
                                r[a],
                                b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b],
                                c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c],
                                f);
                    case Code.SELF -> {
                        Object object = r[b];
                        r[a + 1] = object;
                        r[a] = index(object, k[c], f);
                    }
                    case Code.TABLE -> r[a] = new LuaTable(memory, b, c);
                    case Code.LIST -> fill(f, a, b, c);
                    case Code.ADD -> {
                        Object x = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                        Object y = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        r[a] = x instanceof Double m && y instanceof Double n
                                ? (Object) (m + n)
                                : calculate(f, Code.ADD, x, y);
                    }
                    case Code.SUBTRACT -> {
                        Object x = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                        Object y = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        r[a] = x instanceof Double m && y instanceof Double n
                                ? (Object) (m - n)
                                : calculate(f, Code.SUBTRACT, x, y);
                    }
                    case Code.MULTIPLY -> {
                        Object x = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                        Object y = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        r[a] = x instanceof Double m && y instanceof Double n
                                ? (Object) (m * n)
                                : calculate(f, Code.MULTIPLY, x, y);
                    }
                    case Code.DIVIDE, Code.REMAINDER, Code.POWER -> {
                        Object x = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                        Object y = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        r[a] = calculate(f, (int) word & 0xFF, x, y);
                    }
                    case Code.NEGATE ->
                        r[a] = r[b] instanceof Double n ? (Object) (-n) : calculate(f, Code.NEGATE, r[b], r[b]);
                    case Code.NOT -> r[a] = !Conversions.isTrue(r[b]);
                    case Code.LENGTH -> r[a] = length(f, r[b]);
                    case Code.CONCAT -> r[a] = concatenate(f, b, c);
                    case Code.JUMP -> {
                        int target = (int) (word >>> 32);
                        if (target < next && --steps < 0) {
                            r = checkAndCopyRegisters(f);
                        }
                        next = target;
                    }
                    case Code.JUMP_IF -> {
                        if (Conversions.isTrue(r[a])) {
                            next = (int) (word >>> 32);
                        }
                    }
                    case Code.JUMP_UNLESS -> {
                        if (!Conversions.isTrue(r[a])) {
                            next = (int) (word >>> 32);
                            if (next <= f.next && --steps < 0) {
                                r = checkAndCopyRegisters(f);
                            }
                        }
                    }
                    case Code.EQUAL, Code.LESS, Code.LESS_OR_EQUAL -> {
                        Object x = b >= Code.CONSTANT ? k[b - Code.CONSTANT] : r[b];
                        Object y = c >= Code.CONSTANT ? k[c - Code.CONSTANT] : r[c];
                        if (compare((int) word & 0xFF, x, y) == (a != 0)) {
                            int target = (int) (code[next] >>> 32);
                            if (target < next && --steps < 0) {
                                r = checkAndCopyRegisters(f);
                            }
                            next = target;
                        } else {
                            next++;
                        }
                    }
                    case Code.FOR_PREPARE -> {
                        prepareCount(f, a);
                        next = (int) (word >>> 32);
                    }
                    case Code.FOR_LOOP -> {
                        double step = (Double) r[a + 2];
                        double index = (Double) r[a] + step;
                        double limit = (Double) r[a + 1];
                        if (step > 0 ? index <= limit : limit <= index) {
                            Object number = index;
                            r[a] = number;
                            r[a + 3] = number;
                            next = (int) (word >>> 32);
                            if (--steps < 0) {
                                r = checkAndCopyRegisters(f);
                            }
                        }
                    }
                    case Code.ITERATE -> {
                        if (r[a] == StandardFunctions.NEXT && r[a + 1] instanceof LuaTable table) {
                            next = iterate(table, r, a, b) ? (int) (code[next + 1] >>> 32) : next + 2;
                        } else {
                            r[a + 3] = r[a];
                            r[a + 4] = r[a + 1];
                            r[a + 5] = r[a + 2];
                        }
                    }
                    case Code.ITERATE_ON -> {
                        if (r[a + 3] != null) {
                            r[a + 2] = r[a + 3];
                            next = (int) (word >>> 32);
                        }
                    }
                    case Code.CLOSURE -> r[a] = closure(f, function.code.inner[b]);
                    case Code.VARARG -> {
                        if ((b & Code.OPEN) != 0) {
                            f.open = f.varargs;
                        } else {
                            for (int i = 0; i < b; i++) {
                                r[a + i] = i < f.varargs.length ? f.varargs[i] : null;
                            }
                        }
                    }
                    case Code.ARGUMENTS -> r[a] = arguments(f.varargs);
                    case Code.CALL -> {
                        if (r[a] instanceof Closure called) {
                            other = enter(called, f, a + 1, b);
                        } else {
                            other = callOther(f, word);
                            if (other == f) {
                                return saveSuspended(f);
                            }
                        }
                    }
                    case Code.RETURN_CALL -> {
                        if (r[a] instanceof Closure called) {
                            other = enter(called, f, a + 1, b).insteadOf(f);
                        } else {
                            other = callOther(f, word);
                            if (other == f) {
                                return saveSuspended(f);
                            } else if (other != null) {
                                other = other.insteadOf(f);
                            }
                        }
                    }
                    case Code.RETURN -> {
                        Frame caller = f.caller;
                        if (f.isEntry || caller == null || caller.function == null) {
                            return arguments(f, a, b);
                        }
                        long call = caller.function.code.code[caller.next - 1];
                        deliver(caller, call, b == 1 ? r[a] : arguments(f, a, b));
                        other = caller;
                    }
                    default -> throw new IllegalStateException("unknown opcode");
                }
            }
            f = other;
        }
    }

    /**
     * Calls the watch and copies the frame's registers to a new array. Writing to an object that has survived a garbage
     * collection is several times slower in Java, and long-running code does little else.
     */
    private @Nullable Object[] checkAndCopyRegisters(Frame f) {
        check();
        f.registers = f.registers.clone();
        return f.registers;
    }

    private @Nullable Object[] saveSuspended(Frame f) {
        if (running != null) {
            running.frame(f);
        }
        return SUSPENDED;
    }

    private boolean iterate(LuaTable table, @Nullable Object[] r, int a, int variables) {
        int position = table.after(r[a + 2]);
        if (--steps < 0) {
            check();
        }
        if (position == -2) {
            throw error("invalid key to 'next'", frame);
        } else if (position == -1) {
            return false;
        }
        Object key = table.keyAt(position);
        r[a + 2] = key;
        r[a + 3] = key;
        if (variables > 1) {
            r[a + 4] = table.valueAt(position);
            for (int i = 2; i < variables; i++) {
                r[a + 3 + i] = null;
            }
        }
        return true;
    }

    private Closure closure(Frame f, Prototype inner) {
        Cell[] outer = new Cell[inner.outer.length];
        for (int i = 0; i < outer.length; i++) {
            int from = inner.outer[i];
            Object cell = from >= 0 ? f.registers[from] : f.function == null ? null : f.function.outer[~from];
            if (!(cell instanceof Cell known)) {
                throw new IllegalStateException("captured variable is not in a cell");
            }
            outer[i] = known;
        }
        memory.add(64);
        return new Closure(inner, f.function == null ? globals() : f.function.globals, outer);
    }

    private LuaTable arguments(@Nullable Object[] values) {
        LuaTable table = new LuaTable(memory, values.length, 1);
        for (int i = 0; i < values.length; i++) {
            table.put(i + 1, values[i]);
        }
        table.put(Names.N, (double) values.length);
        return table;
    }

    private void fill(Frame f, int a, int count, int done) {
        if (!(f.registers[a] instanceof LuaTable table)) {
            throw new IllegalStateException("register does not hold a table");
        }
        @Nullable Object[] values = arguments(f, a + 1, count);
        work(values.length);
        table.reserve(done + values.length);
        for (int i = values.length; i > 0; i--) {
            table.put(done + i, values[i - 1]);
        }
    }

    private void prepareCount(Frame f, int a) {
        @Nullable Object[] r = f.registers;
        String[] parts = {"initial value", "limit", "step"};
        for (int i = 0; i < parts.length; i++) {
            Double number = Conversions.number(r[a + i]);
            if (number == null) {
                throw error("'for' " + parts[i] + " must be a number", f);
            }
            r[a + i] = number;
        }
        r[a] = (Double) r[a] - (Double) r[a + 2];
    }
}
