package io.cairn.server.lua;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The nodes of the abstract syntax tree. */
final class Tree {
    private Tree() {}

    /** A local variable. */
    static final class Variable {
        final LuaString name;
        boolean isShared; // captured by a nested function
        int register;

        Variable(LuaString name) {
            this.name = name;
        }
    }

    /** A function body or the main chunk. */
    static final class Body {
        final @Nullable Body around;
        final int line;
        final List<Variable> parameters;
        final List<Outer> outer = new ArrayList<>();
        boolean isVararg;
        /** The implicit {@code arg} table, which exists if a vararg function never uses {@code ...}. */
        @Nullable
        Variable rest;

        List<Statement> statements = List.of();

        Body(@Nullable Body around, int line, List<Variable> parameters) {
            this.around = around;
            this.line = line;
            this.parameters = parameters;
        }
    }

    /** An upvalue: either a local variable of the enclosing function or, by index, one of that function's upvalues. */
    record Outer(@Nullable Variable local, int number) {}

    // ---- expressions

    /** An expression, which yields one or more values. */
    abstract static sealed class Expression {
        final int line; // line of its last token, for error messages
        final int depth;

        Expression(int line, int depth) {
            this.line = line;
            this.depth = depth;
        }
    }

    /** An expression to which a value can be assigned. */
    sealed interface Target {}

    /** A target that is a variable. */
    sealed interface Name extends Target {}

    static final class Constant extends Expression {
        final @Nullable Object value;

        Constant(int line, @Nullable Object value) {
            super(line, 1);
            this.value = value;
        }
    }

    /** The vararg expression {@code ...}. */
    static final class Dots extends Expression {
        Dots(int line) {
            super(line, 1);
        }
    }

    static final class Lambda extends Expression {
        final Body body;

        Lambda(int line, Body body) {
            super(line, 1);
            this.body = body;
        }
    }

    static final class Local extends Expression implements Name {
        final Variable variable;

        Local(int line, Variable variable) {
            super(line, 1);
            this.variable = variable;
        }
    }

    /** A reference to an upvalue. */
    static final class FromOuter extends Expression implements Name {
        final LuaString name;
        final int number;

        FromOuter(int line, LuaString name, int number) {
            super(line, 1);
            this.name = name;
            this.number = number;
        }
    }

    static final class Global extends Expression implements Name {
        final LuaString name;

        Global(int line, LuaString name) {
            super(line, 1);
            this.name = name;
        }
    }

    static final class Index extends Expression implements Target {
        final Expression table;
        final Expression key;

        Index(int line, Expression table, Expression key) {
            super(line, 1 + Math.max(table.depth, key.depth));
            this.table = table;
            this.key = key;
        }
    }

    /** A function call, or a method call if {@code method} is set. */
    static final class Call extends Expression {
        final Expression function;
        final @Nullable LuaString method;
        final List<Expression> arguments;

        Call(int line, Expression function, @Nullable LuaString method, List<Expression> arguments) {
            super(line, 1 + Math.max(function.depth, deepest(arguments)));
            this.function = function;
            this.method = method;
            this.arguments = arguments;
        }
    }

    /** A parenthesized expression, which yields exactly one value. */
    static final class Single extends Expression {
        final Expression of;

        Single(int line, Expression of) {
            super(line, 1 + of.depth);
            this.of = of;
        }
    }

    /** A unary or binary operation, identified by its operator token. */
    static final class Operation extends Expression {
        final int operator;
        final Expression left;
        final @Nullable Expression right;

        Operation(int line, int operator, Expression left, @Nullable Expression right) {
            super(line, 1 + Math.max(left.depth, right == null ? 0 : right.depth));
            this.operator = operator;
            this.left = left;
            this.right = right;
        }
    }

    /** A table constructor. Fields without a key are numbered consecutively. */
    static final class Table extends Expression {
        final List<Field> fields;

        Table(int line, List<Field> fields) {
            super(
                    line,
                    1
                            + fields.stream()
                                    .mapToInt(field ->
                                            Math.max(field.value().depth, field.key() == null ? 0 : field.key().depth))
                                    .max()
                                    .orElse(0));
            this.fields = fields;
        }
    }

    record Field(@Nullable Expression key, Expression value) {}

    private static int deepest(List<Expression> all) {
        int depth = 0;
        for (Expression one : all) {
            depth = Math.max(depth, one.depth);
        }
        return depth;
    }

    // ---- statements

    /** A statement. */
    sealed interface Statement {}

    /** A statement that {@link Break} ends. */
    sealed interface Loop extends Statement {}

    record Declare(List<Variable> variables, List<Expression> values, int line) implements Statement {}

    record DeclareFunction(Variable variable, Lambda function) implements Statement {}

    record Assign(List<Target> targets, List<Expression> values, int line) implements Statement {}

    record Run(Call call) implements Statement {}

    record Block(List<Statement> statements) implements Statement {}

    record While(Expression condition, List<Statement> statements) implements Loop {}

    record Repeat(List<Statement> statements, Expression until) implements Loop {}

    record If(
            List<Expression> conditions,
            List<List<Statement>> branches,
            @Nullable List<Statement> otherwise) implements Statement {}

    record Count(
            Variable variable,
            Expression from,
            Expression to,
            @Nullable Expression step,
            List<Statement> statements,
            int line)
            implements Loop {}

    record Iterate(List<Variable> variables, List<Expression> over, List<Statement> statements, int line)
            implements Loop {}

    record Return(List<Expression> values, int line) implements Statement {}

    record Break() implements Statement {}
}
