package io.cairn.server.lua;

import io.cairn.server.lua.Tree.Body;
import io.cairn.server.lua.Tree.Expression;
import io.cairn.server.lua.Tree.Statement;
import io.cairn.server.lua.Tree.Variable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compiles source code to instructions, one function at a time.
 *
 * <p>A register holds a local variable or a temporary. The registers of a function are allocated like a stack.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Compiler extends Emitter {
    private static final int ITEMS_AT_ONCE = 50;
    private static final int EXACT = 16; // table sizes from here on are rounded up

    private final Body body;
    private final List<Prototype> inner = new ArrayList<>();
    private @Nullable List<Integer> breaks; // jumps out of the current loop

    private Compiler(String source, Body body) {
        super(source);
        this.body = body;
    }

    /**
     * Compiles source code.
     *
     * @param source the chunk name for error messages: a name prefixed with {@code =} or {@code @}, or the code itself
     * @param watch is notified of the work and memory that compiling takes
     * @throws SyntaxError if the code is not valid Lua
     */
    public static Prototype compile(byte[] text, String source, Watch watch) throws SyntaxError {
        return new Compiler(source, Parser.parse(text, source, watch)).function();
    }

    private Prototype function() throws SyntaxError {
        for (Variable parameter : body.parameters) {
            parameter.register = register(body.line);
        }
        if (body.isVararg && body.around != null) { // the arg register is reserved even if unused
            int rest = register(body.line);
            if (body.rest != null) {
                body.rest.register = rest;
                emit(body.line, Code.of(Code.ARGUMENTS, rest, 0, 0));
                share(body.rest, body.line);
            }
        }
        for (Variable parameter : body.parameters) {
            share(parameter, body.line);
        }
        statements(body.statements);
        emit(size == 0 ? body.line : lines[size - 1], Code.of(Code.RETURN, 0, 0, 0));
        int[] outer = new int[body.outer.size()];
        for (int i = 0; i < outer.length; i++) {
            Variable local = body.outer.get(i).local();
            outer[i] = local == null ? ~body.outer.get(i).number() : local.register;
        }
        return new Prototype(
                source,
                Arrays.copyOf(code, size),
                Arrays.copyOf(lines, size),
                Arrays.copyOf(names, size),
                constants.toArray(),
                inner.toArray(new Prototype[0]),
                outer,
                body.parameters.size(),
                body.isVararg,
                maxRegisters);
    }

    // ---- statements

    private void statements(List<Statement> all) throws SyntaxError {
        for (Statement statement : all) {
            statement(statement);
        }
    }

    private void block(List<Statement> all) throws SyntaxError {
        int before = top;
        statements(all);
        top = before;
    }

    private void statement(Statement statement) throws SyntaxError {
        int before = top;
        switch (statement) {
            case Tree.Declare declare -> {
                declare(declare);
                return;
            }
            case Tree.DeclareFunction declare -> {
                declare(declare);
                return;
            }
            case Tree.Run run -> call(run.call(), register(run.call().line), 1, false);
            case Tree.Assign assign -> assign(assign);
            case Tree.If choice -> choose(choice);
            case Tree.Return end -> end(end);
            case Tree.Block block -> statements(block.statements());
            case Tree.Break _ ->
                Objects.requireNonNull(breaks, "no loop to break").add(emit(lastLine(), Code.to(Code.JUMP, 0, 0)));
            case Tree.Loop loop -> {
                List<Integer> breaksAround = breaks;
                breaks = new ArrayList<>();
                loop(loop);
                patchJump(breaks);
                breaks = breaksAround;
            }
        }
        top = before;
    }

    private int lastLine() {
        return size == 0 ? body.line : lines[size - 1];
    }

    private void share(Variable variable, int line) {
        if (variable.isShared) {
            emit(line, Code.of(Code.NEW_CELL, variable.register, 0, 0));
        }
    }

    private void declare(Tree.Declare declare) throws SyntaxError {
        int first = top;
        spread(declare.values(), declare.variables().size(), declare.line());
        for (Variable variable : declare.variables()) {
            variable.register = first++;
            share(variable, declare.line());
        }
    }

    private void declare(Tree.DeclareFunction declare) throws SyntaxError {
        Variable variable = declare.variable();
        int line = declare.function().line;
        variable.register = register(line);
        if (variable.isShared) {
            emit(line, Code.of(Code.CLEAR, variable.register, 1, 0));
            share(variable, line);
            int value = register(line);
            closure(declare.function(), value);
            emit(line, Code.of(Code.SET_CELL, variable.register, value, 0));
            top = value;
        } else {
            closure(declare.function(), variable.register);
        }
    }

    /** Evaluates the expressions into the next registers, adjusted to exactly {@code wanted} values. */
    private void spread(List<Expression> values, int wanted, int line) throws SyntaxError {
        int first = top;
        for (int i = 0; i < values.size(); i++) {
            Expression value = values.get(i);
            int rest = wanted - i;
            if (i == values.size() - 1 && rest > 1 && isOpen(value)) {
                several(value, rest);
                return;
            }
            int target = register(line);
            load(value, target);
            if (i >= wanted) {
                top = target;
            }
        }
        int missing = first + wanted - top;
        if (missing > 0) {
            emit(line, Code.of(Code.CLEAR, top, missing, 0));
            for (int i = 0; i < missing; i++) {
                register(line);
            }
        }
    }

    private static boolean isOpen(Expression expression) {
        return expression instanceof Tree.Call || expression instanceof Tree.Dots;
    }

    /** Puts {@code count} results of a call or of {@code ...} into the next registers. */
    private void several(Expression value, int count) throws SyntaxError {
        int first = top;
        if (value instanceof Tree.Call call) {
            call(call, register(call.line), count + 1, false);
        } else {
            emit(value.line, Code.of(Code.VARARG, first, count, 0));
        }
        top = first;
        for (int i = 0; i < count; i++) {
            register(value.line);
        }
    }

    private void assign(Tree.Assign assign) throws SyntaxError {
        List<Tree.Target> targets = assign.targets();
        if (targets.size() == 1 && assign.values().size() == 1) {
            assign(targets.get(0), assign.values().get(0), assign.line());
            return;
        }
        int[][] exponent = new int[targets.size()][];
        for (int i = 0; i < exponent.length; i++) {
            if (targets.get(i) instanceof Tree.Index index) {
                int table = register(index.line);
                load(index.table, table);
                int key = index.key instanceof Tree.Constant ? operand(index.key) : register(index.line);
                if (!(index.key instanceof Tree.Constant)) {
                    load(index.key, key);
                }
                exponent[i] = new int[] {table, key};
            } else {
                exponent[i] = new int[0];
            }
        }
        int first = top;
        spread(assign.values(), targets.size(), assign.line());
        for (int i = exponent.length - 1; i >= 0; i--) {
            switch (targets.get(i)) {
                case Tree.Index index ->
                    emit(
                            assign.line(),
                            Code.of(Code.SET, exponent[i][0], exponent[i][1], first + i),
                            name(index.table));
                case Tree.Name name -> store(name, first + i, assign.line());
            }
        }
    }

    private void assign(Tree.Target target, Expression value, int line) throws SyntaxError {
        switch (target) {
            case Tree.Local local
            when !local.variable.isShared && writesLast(value) -> load(value, local.variable.register);
            case Tree.Index index -> {
                int table = inRegister(index.table);
                int key = operand(index.key);
                emit(line, Code.of(Code.SET, table, key, operand(value)), name(index.table));
            }
            case Tree.Name name -> store(name, operand(value), line);
        }
    }

    /** Whether an expression reads all its inputs before it writes its result. */
    private static boolean writesLast(Expression value) {
        return value instanceof Tree.Constant
                || value instanceof Tree.Local
                || value instanceof Tree.FromOuter
                || value instanceof Tree.Global
                || value instanceof Tree.Index
                || value instanceof Tree.Lambda
                || (value instanceof Tree.Operation operation && arithmetic(operation.operator) >= 0)
                || (value instanceof Tree.Operation other && other.operator == Lexer.CONCAT);
    }

    private void store(Tree.Name target, int value, int line) {
        switch (target) {
            case Tree.Local local -> {
                int register = local.variable.register;
                if (local.variable.isShared) {
                    emit(line, Code.of(Code.SET_CELL, register, value, 0));
                } else if ((value & Code.CONSTANT) != 0) {
                    emit(line, Code.to(Code.LOAD, register, value - Code.CONSTANT));
                } else {
                    emit(line, Code.of(Code.MOVE, register, value, 0));
                }
            }
            case Tree.FromOuter outer -> emit(line, Code.of(Code.SET_UPVALUE, outer.number, value, 0));
            case Tree.Global global -> emit(line, Code.of(Code.SET_GLOBAL, 0, constant(global.name), value));
        }
    }

    private void choose(Tree.If choice) throws SyntaxError {
        List<Integer> ends = new ArrayList<>();
        for (int i = 0; i < choice.conditions().size(); i++) {
            List<Integer> next = new ArrayList<>();
            branch(choice.conditions().get(i), false, next);
            block(choice.branches().get(i));
            if (i < choice.conditions().size() - 1 || choice.otherwise() != null) {
                ends.add(emit(lastLine(), Code.to(Code.JUMP, 0, 0)));
            }
            patchJump(next);
        }
        if (choice.otherwise() != null) {
            block(choice.otherwise());
        }
        patchJump(ends);
    }

    private void end(Tree.Return end) throws SyntaxError {
        List<Expression> values = end.values();
        if (values.size() == 1 && values.get(0) instanceof Tree.Call call) {
            int first = register(call.line);
            call(call, first, 0, true);
            emit(end.line(), Code.of(Code.RETURN, first, Code.OPEN, 0));
            return;
        } else if (values.size() == 1 && values.get(0) instanceof Tree.Local local && !local.variable.isShared) {
            emit(end.line(), Code.of(Code.RETURN, local.variable.register, 1, 0));
            return;
        }
        int first = top;
        int count = list(values, end.line());
        emit(end.line(), Code.of(Code.RETURN, first, count, 0));
    }

    /** Evaluates the expressions into the next registers. Returns their count, with OPEN set if open values follow. */
    private int list(List<Expression> values, int line) throws SyntaxError {
        for (int i = 0; i < values.size(); i++) {
            Expression value = values.get(i);
            if (i == values.size() - 1 && isOpen(value)) {
                open(value);
                return i | Code.OPEN;
            }
            load(value, register(line));
        }
        return values.size();
    }

    private void open(Expression value) throws SyntaxError {
        int before = top;
        if (value instanceof Tree.Call call) {
            call(call, register(call.line), 0, false);
        } else {
            emit(value.line, Code.of(Code.VARARG, 0, Code.OPEN, 0));
        }
        top = before;
    }

    private void loop(Tree.Loop statement) throws SyntaxError {
        int start = size;
        List<Integer> ends = new ArrayList<>();
        switch (statement) {
            case Tree.While loop -> {
                branch(loop.condition(), false, ends);
                block(loop.statements());
                emit(lastLine(), Code.to(Code.JUMP, 0, start));
                patchJump(ends);
            }
            case Tree.Repeat loop -> {
                int before = top;
                statements(loop.statements());
                branch(loop.until(), false, ends);
                top = before;
                ends.forEach(jump -> patchJump(jump, start));
            }
            case Tree.Count loop -> {
                int first = register(loop.line());
                load(loop.from(), first);
                load(loop.to(), register(loop.line()));
                int step = register(loop.line());
                load(loop.step() == null ? new Tree.Constant(loop.line(), 1.0) : loop.step(), step);
                int begin = emit(loop.line(), Code.to(Code.FOR_PREPARE, first, 0));
                int inside = size;
                loop.variable().register = register(loop.line());
                share(loop.variable(), loop.line());
                block(loop.statements());
                patchJump(begin);
                emit(loop.line(), Code.to(Code.FOR_LOOP, first, inside));
            }
            case Tree.Iterate loop -> iterate(loop);
        }
    }

    private void iterate(Tree.Iterate loop) throws SyntaxError {
        int first = top;
        spread(loop.over(), 3, loop.line());
        int begin = emit(loop.line(), Code.to(Code.JUMP, 0, 0));
        int inside = size;
        int variables = loop.variables().size();
        for (int i = 0; i < Math.max(3, variables); i++) {
            register(loop.line());
        }
        top = first + 3 + variables;
        int at = first + 3;
        for (Variable variable : loop.variables()) {
            variable.register = at++;
            share(variable, loop.line());
        }
        block(loop.statements());
        patchJump(begin);
        emit(loop.line(), Code.of(Code.ITERATE, first, variables, 0));
        emit(loop.line(), Code.of(Code.CALL, first + 3, 2, variables + 1), ITERATOR);
        emit(loop.line(), Code.to(Code.ITERATE_ON, first, inside));
    }

    /** The name of a for loop's iterator, used only in "bad argument" errors. */
    static final Prototype.Name ITERATOR = new Prototype.Name("local", "(for generator)");

    // ---- expressions

    /** Returns a register or constant that holds the value of the expression. */
    private int operand(Expression expression) throws SyntaxError {
        if (expression instanceof Tree.Constant constant) {
            int constantIndex = constant(constant.value);
            if (constantIndex < Code.CONSTANT) {
                return constantIndex | Code.CONSTANT;
            }
        }
        return inRegister(expression);
    }

    private int inRegister(Expression expression) throws SyntaxError {
        if (expression instanceof Tree.Local local && !local.variable.isShared) {
            return local.variable.register;
        } else if (expression instanceof Tree.Single single && !isOpen(single.of)) {
            return inRegister(single.of);
        }
        int target = register(expression.line);
        load(expression, target);
        return target;
    }

    /** Evaluates an expression into a register, which must be above all live registers or be written last. */
    private void load(Expression expression, int target) throws SyntaxError {
        int before = top;
        int line = expression.line;
        switch (expression) {
            case Tree.Constant constant -> emit(line, Code.to(Code.LOAD, target, constant(constant.value)));
            case Tree.Local local -> {
                int register = local.variable.register;
                if (local.variable.isShared) {
                    emit(line, Code.of(Code.GET_CELL, target, register, 0));
                } else if (register != target) {
                    emit(line, Code.of(Code.MOVE, target, register, 0));
                }
            }
            case Tree.FromOuter outer -> emit(line, Code.of(Code.GET_UPVALUE, target, outer.number, 0));
            case Tree.Global global -> emit(line, Code.of(Code.GET_GLOBAL, target, constant(global.name), 0));
            case Tree.Index index -> get(index, target);
            case Tree.Call call -> {
                int first = target == top - 1 ? target : register(line);
                call(call, first, 2, false);
                if (first != target) {
                    emit(line, Code.of(Code.MOVE, target, first, 0));
                }
            }
            case Tree.Dots _ -> emit(line, Code.of(Code.VARARG, target, 1, 0));
            case Tree.Single single -> load(single.of, target);
            case Tree.Lambda lambda -> closure(lambda, target);
            case Tree.Table table -> table(table, target);
            case Tree.Operation operation -> operate(operation, target);
        }
        top = before;
    }

    private void get(Tree.Index index, int target) throws SyntaxError {
        int table = inRegister(index.table);
        int key = operand(index.key);
        boolean isField = (key & Code.CONSTANT) != 0 && constants.get(key - Code.CONSTANT) instanceof LuaString;
        long word = isField
                ? Code.of(Code.GET_FIELD, target, table, key - Code.CONSTANT)
                : Code.of(Code.GET, target, table, key);
        emit(index.line, word, name(index.table));
    }

    private void closure(Tree.Lambda lambda, int target) throws SyntaxError {
        inner.add(new Compiler(source, lambda.body).function());
        emit(lambda.line, Code.of(Code.CLOSURE, target, inner.size() - 1, 0));
    }

    /**
     * Compiles a call whose results start at {@code first}, the highest register in use. {@code results} is the wanted
     * count plus one, or 0 for all.
     */
    private void call(Tree.Call call, int first, int results, boolean isTailCall) throws SyntaxError {
        LuaString method = call.method;
        Prototype.Name name;
        int count = 0;
        if (method == null) {
            load(call.function, first);
            name = name(call.function);
        } else {
            int object = inRegister(call.function);
            top = first + 1;
            register(call.line);
            emit(call.line, Code.of(Code.SELF, first, object, constant(method)), name(call.function));
            name = new Prototype.Name("method", method.latin());
            count = 1;
        }
        count += list(call.arguments, call.line);
        top = first + 1;
        if (isTailCall) {
            emit(call.line, Code.of(Code.RETURN_CALL, first, count, 0), name);
        } else {
            emit(call.line, Code.of(Code.CALL, first, count, results), name);
        }
    }

    private void table(Tree.Table table, int target) throws SyntaxError {
        int register = target == top - 1 ? target : register(table.line);
        int items = 0;
        int others = 0;
        for (Tree.Field field : table.fields) {
            if (field.key() == null) {
                items++;
            } else {
                others++;
            }
        }
        boolean isOpen = items > 0
                && table.fields.get(table.fields.size() - 1).key() == null
                && isOpen(table.fields.get(table.fields.size() - 1).value());
        emit(table.line, Code.of(Code.TABLE, register, rounded(isOpen ? items - 1 : items), rounded(others)));
        int done = 0;
        int pending = 0;
        for (int i = 0; i < table.fields.size(); i++) {
            Tree.Field field = table.fields.get(i);
            if (field.key() != null) {
                int before = top;
                int key = operand(field.key());
                emit(field.value().line, Code.of(Code.SET, register, key, operand(field.value())));
                top = before;
            } else if (isOpen && i == table.fields.size() - 1) {
                open(field.value());
                emit(table.line, Code.of(Code.LIST, register, pending | Code.OPEN, done));
                pending = 0;
            } else {
                load(field.value(), register(field.value().line));
                if (++pending == ITEMS_AT_ONCE) {
                    emit(table.line, Code.of(Code.LIST, register, pending, done));
                    done += pending;
                    pending = 0;
                    top = register + 1;
                }
            }
        }
        if (pending > 0) {
            emit(table.line, Code.of(Code.LIST, register, pending, done));
        }
        if (register != target) {
            emit(table.line, Code.of(Code.MOVE, target, register, 0));
        }
    }

    /** Rounds a size up to Lua's "floating point byte" representation. */
    private static int rounded(int size) {
        int kept = size;
        int exponent = 0;
        while (kept >= EXACT) {
            kept = (kept + 1) >> 1;
            exponent++;
        }
        return kept << exponent;
    }

    static int arithmetic(int operator) {
        return switch (operator) {
            case '+' -> Code.ADD;
            case '-' -> Code.SUBTRACT;
            case '*' -> Code.MULTIPLY;
            case '/' -> Code.DIVIDE;
            case '%' -> Code.REMAINDER;
            case '^' -> Code.POWER;
            default -> -1;
        };
    }

    private void operate(Tree.Operation operation, int target) throws SyntaxError {
        Expression right = operation.right;
        int instruction = arithmetic(operation.operator);
        if (right == null && operation.operator != Lexer.NOT) {
            int of = inRegister(operation.left);
            int sign = operation.operator == '-' ? Code.NEGATE : Code.LENGTH;
            emit(operation.line, Code.of(sign, target, of, 0), name(operation.left));
        } else if (right != null && instruction >= 0) {
            int[] operands = operands(operation.left, right);
            emit(operation.line, Code.of(instruction, target, operands[0], operands[1]), both(operation.left, right));
        } else if (operation.operator == Lexer.CONCAT) {
            concatenate(operation, target);
        } else if (right != null && (operation.operator == Lexer.AND || operation.operator == Lexer.OR)) {
            load(operation.left, target);
            int jump = operation.operator == Lexer.AND ? Code.JUMP_UNLESS : Code.JUMP_IF;
            int end = emit(operation.line, Code.to(jump, target, 0));
            load(right, target);
            patchJump(end);
        } else if (right == null) {
            emit(operation.line, Code.of(Code.NOT, target, inRegister(operation.left), 0));
        } else {
            List<Integer> no = new ArrayList<>();
            branch(operation, false, no);
            emit(operation.line, Code.to(Code.LOAD, target, constant(true)));
            int end = emit(operation.line, Code.to(Code.JUMP, 0, 0));
            patchJump(no);
            emit(operation.line, Code.to(Code.LOAD, target, constant(false)));
            patchJump(end);
        }
    }

    private static @Nullable Object both(Expression left, Expression right) {
        Object first = left instanceof Tree.Constant ? null : name(left);
        Object second = right instanceof Tree.Constant ? null : name(right);
        return first == null && second == null ? null : new Object[] {first, second};
    }

    /** Evaluates both operands. The right one may be a call that changes the variable on the left. */
    private int[] operands(Expression left, Expression right) throws SyntaxError {
        if (left instanceof Tree.Local local && local.variable.isShared) {
            int last = operand(right);
            return new int[] {operand(left), last};
        }
        int first = operand(left);
        return new int[] {first, operand(right)};
    }

    private void concatenate(Tree.Operation operation, int target) throws SyntaxError {
        int first = top;
        List<@Nullable Object> parts = new ArrayList<>();
        Expression rest = operation;
        while (rest instanceof Tree.Operation next && next.operator == Lexer.CONCAT && next.right != null) {
            load(next.left, register(next.line));
            parts.add(next.left instanceof Tree.Constant ? null : name(next.left));
            rest = next.right;
        }
        load(rest, register(rest.line));
        parts.add(rest instanceof Tree.Constant ? null : name(rest));
        emit(operation.line, Code.of(Code.CONCAT, target, first, parts.size()), parts.toArray());
    }

    /** Emits a jump that is taken if the truth value of the expression equals {@code when}. */
    private void branch(Expression expression, boolean when, List<Integer> jumps) throws SyntaxError {
        int before = top;
        if (expression instanceof Tree.Single single && !isOpen(single.of)) {
            branch(single.of, when, jumps);
        } else if (expression instanceof Tree.Constant constant) {
            if (Conversions.isTrue(constant.value) == when) {
                jumps.add(emit(expression.line, Code.to(Code.JUMP, 0, 0)));
            }
        } else if (expression instanceof Tree.Operation operation && operation.operator == Lexer.NOT) {
            branch(operation.left, !when, jumps);
        } else if (expression instanceof Tree.Operation operation
                && operation.right != null
                && (operation.operator == Lexer.AND || operation.operator == Lexer.OR)) {
            if ((operation.operator == Lexer.OR) == when) {
                branch(operation.left, when, jumps);
                branch(operation.right, when, jumps);
            } else {
                List<Integer> past = new ArrayList<>();
                branch(operation.left, !when, past);
                branch(operation.right, when, jumps);
                patchJump(past);
            }
        } else if (expression instanceof Tree.Operation operation
                && operation.right != null
                && compare(operation, operation.right, when, jumps)) {
            top = before;
            return;
        } else {
            int value = inRegister(expression);
            jumps.add(emit(expression.line, Code.to(when ? Code.JUMP_IF : Code.JUMP_UNLESS, value, 0)));
        }
        top = before;
    }

    private boolean compare(Tree.Operation operation, Expression right, boolean when, List<Integer> jumps)
            throws SyntaxError {
        int operator = operation.operator;
        int instruction = switch (operator) {
            case Lexer.EQUAL, Lexer.UNEQUAL -> Code.EQUAL;
            case '<', '>' -> Code.LESS;
            case Lexer.LESS_OR_EQUAL, Lexer.GREATER_OR_EQUAL -> Code.LESS_OR_EQUAL;
            default -> -1;
        };
        if (instruction < 0) {
            return false;
        }
        int[] operands = operands(operation.left, right);
        boolean isSwapped = operator == '>' || operator == Lexer.GREATER_OR_EQUAL;
        int jumpsWhen = when == (operator != Lexer.UNEQUAL) ? 1 : 0;
        emit(operation.line, Code.of(instruction, jumpsWhen, operands[isSwapped ? 1 : 0], operands[isSwapped ? 0 : 1]));
        jumps.add(emit(operation.line, 0));
        return true;
    }
}
