package io.cairn.server.lua;

import io.cairn.server.lua.Tree.Expression;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Accumulates the instructions, constants and registers of one function during compilation. */
abstract class Emitter {
    private static final int MAX_REGISTERS = 250;

    final String source;
    final List<@Nullable Object> constants = new ArrayList<>();
    final Map<Object, Integer> known = new HashMap<>();
    long[] code = new long[32];
    int[] lines = new int[32];

    @Nullable
    Object[] names = new Object[32];

    int size;
    int top; // the first free register
    int maxRegisters = 2;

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

    /** Patches a jump, or the target word of a comparison, to point to the next instruction. */
    void patchJump(int jump) {
        patchJump(jump, size);
    }

    void patchJump(int jump, int target) {
        int operation = (int) code[jump] & 0xFF;
        code[jump] = Code.to(operation, Code.a(code[jump]), target);
    }

    void patchJump(List<Integer> jumps) {
        jumps.forEach(this::patchJump);
    }

    int register(int line) throws SyntaxError {
        if (top >= MAX_REGISTERS) {
            throw new SyntaxError(Prototype.shortSource(source) + ":" + line + ": function or expression too complex");
        }
        maxRegisters = Math.max(maxRegisters, top + 2);
        return top++;
    }

    int constant(@Nullable Object value) {
        // Zero and minus zero are one constant in Lua 5.1, whichever comes first.
        Object key = value == null ? this : value instanceof Double number && number == 0 ? (Object) 0.0 : value;
        Integer constantIndex = known.get(key);
        if (constantIndex == null) {
            constantIndex = constants.size();
            known.put(key, constantIndex);
            constants.add(value);
        }
        return constantIndex;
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
