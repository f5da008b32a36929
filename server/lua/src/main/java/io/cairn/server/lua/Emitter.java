package io.cairn.server.lua;

import io.cairn.server.lua.Tree.Expression;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The instructions of one function while they are made, with its constants and registers. */
abstract class Emitter {
    private static final int MOST_REGISTERS = 250;

    final String source;
    final List<@Nullable Object> constants = new ArrayList<>();
    final Map<Object, Integer> known = new HashMap<>();
    long[] code = new long[32];
    int[] lines = new int[32];

    @Nullable
    Object[] names = new Object[32];

    int size;
    int top; // registers from here on are free
    int most = 2;

    Emitter(String source) {
        this.source = source;
    }

    int emit(int line, long word) {
        return emit(line, word, null);
    }

    int emit(int line, long word, @Nullable Object name) {
        if (size == code.length) {
            code = Arrays.copyOf(code, size * 2);
            lines = Arrays.copyOf(lines, size * 2);
            names = Arrays.copyOf(names, size * 2);
        }
        code[size] = word;
        lines[size] = line;
        names[size] = name;
        return size++;
    }

    /** Has a jump, or the word behind a comparison, lead to here. */
    void land(int jump) {
        land(jump, size);
    }

    void land(int jump, int target) {
        int operation = (int) code[jump] & 0xFF;
        code[jump] = Code.to(operation, Code.a(code[jump]), target);
    }

    void land(List<Integer> jumps) {
        jumps.forEach(this::land);
    }

    int register(int line) throws SyntaxError {
        if (top >= MOST_REGISTERS) {
            throw new SyntaxError(Prototype.shortSource(source) + ":" + line + ": function or expression too complex");
        }
        most = Math.max(most, top + 2);
        return top++;
    }

    int constant(@Nullable Object value) {
        // Zero and minus zero are one constant in Lua 5.1, whichever comes first.
        Object key = value == null ? this : value instanceof Double number && number == 0 ? (Object) 0.0 : value;
        Integer place = known.get(key);
        if (place == null) {
            place = constants.size();
            known.put(key, place);
            constants.add(value);
        }
        return place;
    }

    static Prototype.@Nullable Name name(Expression expression) {
        if (expression instanceof Tree.Local local) {
            return new Prototype.Name("local", local.variable.name.latin());
        } else if (expression instanceof Tree.FromOuter outer) {
            return new Prototype.Name("upvalue", outer.name.latin());
        } else if (expression instanceof Tree.Global global) {
            return new Prototype.Name("global", global.name.latin());
        } else if (expression instanceof Tree.Index index) {
            Object key = index.key instanceof Tree.Constant constant ? constant.value : null;
            return new Prototype.Name("field", key instanceof LuaString string ? string.latin() : "?");
        } else if (expression instanceof Tree.Call call && call.method != null) {
            return null;
        } else if (expression instanceof Tree.Single single) {
            return name(single.of);
        } else if (expression instanceof Tree.Operation operation
                && (operation.operator == Lexer.AND || operation.operator == Lexer.OR)
                && !(operation.left instanceof Tree.Local)) {
            return name(operation.left);
        }
        return null;
    }
}
