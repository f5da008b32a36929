package io.cairn.server.lua;

import io.cairn.server.lua.Tree.Body;
import io.cairn.server.lua.Tree.Expression;
import io.cairn.server.lua.Tree.Statement;
import io.cairn.server.lua.Tree.Variable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses source code into a syntax tree, with the same error messages as the Lua compiler. */
final class Parser {
    private static final int MAX_LEVELS = 200;
    private static final int MAX_LOCALS = 200;
    private static final int MAX_UPVALUES = 60;
    private static final int MAX_DEPTH = 4000; // expression depth, which the Java stack must hold
    private static final int UNARY = 8;

    private final Lexer lexer;
    private Scope scope;
    private int levels;

    /** A function that is being parsed. */
    private static final class Scope {
        final @Nullable Scope around;
        final Body body;
        final List<Variable> visible = new ArrayList<>();
        int loops;

        Scope(@Nullable Scope around, Body body) {
            this.around = around;
            this.body = body;
            visible.addAll(body.parameters);
        }
    }

    private Parser(Lexer lexer) {
        this.lexer = lexer;
        Body body = new Body(null, 0, List.of());
        body.isVararg = true;
        scope = new Scope(null, body);
    }

    static Body parse(byte[] text, String source, Watch watch) throws SyntaxError {
        Parser parser = new Parser(new Lexer(text, source, watch));
        parser.lexer.next();
        parser.scope.body.statements = parser.block();
        parser.expect(Lexer.END);
        return parser.scope.body;
    }

    // ---- tokens

    private int token() {
        return lexer.token;
    }

    private boolean take(int token) throws SyntaxError {
        if (lexer.token != token) {
            return false;
        }
        lexer.next();
        return true;
    }

    private void expect(int token) throws SyntaxError {
        if (lexer.token != token) {
            throw lexer.error("'" + Lexer.text(token) + "' expected");
        }
        if (token != Lexer.END) {
            lexer.next();
        }
    }

    /** Expects the token that closes a construct opened by {@code opening} at the given line. */
    private void close(int token, int opening, int line) throws SyntaxError {
        if (lexer.token != token && line != lexer.line()) {
            throw lexer.error("'" + Lexer.text(token) + "' expected (to close '" + Lexer.text(opening) + "' at line "
                    + line + ")");
        }
        expect(token);
    }

    private LuaString name() throws SyntaxError {
        if (lexer.token != Lexer.NAME) {
            throw lexer.error("'<name>' expected");
        }
        LuaString name = lexer.string;
        lexer.next();
        return name;
    }

    private void enter() throws SyntaxError {
        if (++levels > MAX_LEVELS) {
            throw lexer.error("chunk has too many syntax levels", null);
        }
    }

    private <E extends Expression> E bounded(E expression) throws SyntaxError {
        if (expression.depth > MAX_DEPTH) {
            throw lexer.error("chunk has too many syntax levels", null);
        }
        return expression;
    }

    // ---- variables

    private void declare(Variable variable) throws SyntaxError {
        if (scope.visible.size() >= MAX_LOCALS) {
            throw limit(scope.body, MAX_LOCALS, "local variables");
        }
        scope.visible.add(variable);
    }

    private SyntaxError limit(Body body, int max, String what) {
        String where = body.line == 0 ? "main function" : "function at line " + body.line;
        return lexer.error(where + " has more than " + max + " " + what, null);
    }

    private Expression variable(LuaString name) throws SyntaxError {
        Variable local = local(scope, name);
        if (local != null) {
            return new Tree.Local(lexer.lastLine, local);
        }
        int outer = outer(scope, name);
        return outer < 0 ? new Tree.Global(lexer.lastLine, name) : new Tree.FromOuter(lexer.lastLine, name, outer);
    }

    private static @Nullable Variable local(Scope in, LuaString name) {
        for (int i = in.visible.size() - 1; i >= 0; i--) {
            if (in.visible.get(i).name.equals(name)) {
                return in.visible.get(i);
            }
        }
        return null;
    }

    private int outer(Scope in, LuaString name) throws SyntaxError {
        if (in.around == null) {
            return -1;
        }
        Variable local = local(in.around, name);
        int number = -1;
        if (local == null) {
            number = outer(in.around, name);
            if (number < 0) {
                return -1;
            }
        } else {
            local.isShared = true;
        }
        List<Tree.Outer> known = in.body.outer;
        for (int i = 0; i < known.size(); i++) {
            if (known.get(i).local() == local && known.get(i).number() == number) {
                return i;
            }
        }
        if (known.size() >= MAX_UPVALUES) {
            throw limit(in.body, MAX_UPVALUES, "upvalues");
        }
        known.add(new Tree.Outer(local, number));
        return known.size() - 1;
    }

    // ---- statements

    private static boolean ends(int token) {
        return token == Lexer.END
                || token == Lexer.END_WORD
                || token == Lexer.ELSE
                || token == Lexer.ELSEIF
                || token == Lexer.UNTIL;
    }

    /** Parses a block. Its local variables go out of scope at its end. */
    private List<Statement> block() throws SyntaxError {
        int before = scope.visible.size();
        List<Statement> statements = statements();
        forget(before);
        return statements;
    }

    private void forget(int before) {
        scope.visible.subList(before, scope.visible.size()).clear();
    }

    private List<Statement> statements() throws SyntaxError {
        List<Statement> statements = new ArrayList<>();
        enter();
        boolean isLast = false;
        while (!isLast && !ends(token())) {
            isLast = token() == Lexer.RETURN || token() == Lexer.BREAK;
            statements.add(statement());
            take(';');
        }
        levels--;
        return statements;
    }

    private Statement statement() throws SyntaxError {
        int line = lexer.line();
        switch (token()) {
            case Lexer.IF -> {
                return conditional(line);
            }
            case Lexer.WHILE -> {
                lexer.next();
                Expression condition = expression();
                expect(Lexer.DO);
                List<Statement> body = loop();
                close(Lexer.END_WORD, Lexer.WHILE, line);
                return new Tree.While(condition, body);
            }
            case Lexer.DO -> {
                lexer.next();
                List<Statement> body = block();
                close(Lexer.END_WORD, Lexer.DO, line);
                return new Tree.Block(body);
            }
            case Lexer.FOR -> {
                return loopFor(line);
            }
            case Lexer.REPEAT -> {
                lexer.next();
                int before = scope.visible.size();
                scope.loops++;
                List<Statement> body = statements();
                close(Lexer.UNTIL, Lexer.REPEAT, line);
                Expression until = expression();
                scope.loops--;
                forget(before);
                return new Tree.Repeat(body, until);
            }
            case Lexer.FUNCTION -> {
                return function(line);
            }
            case Lexer.LOCAL -> {
                lexer.next();
                return take(Lexer.FUNCTION) ? localFunction() : local();
            }
            case Lexer.RETURN -> {
                lexer.next();
                List<Expression> values = ends(token()) || token() == ';' ? List.of() : expressions();
                return new Tree.Return(values, lexer.lastLine);
            }
            case Lexer.BREAK -> {
                lexer.next();
                if (scope.loops == 0) {
                    throw lexer.error("no loop to break");
                }
                return new Tree.Break();
            }
            default -> {
                return assignment();
            }
        }
    }

    private List<Statement> loop() throws SyntaxError {
        scope.loops++;
        List<Statement> body = block();
        scope.loops--;
        return body;
    }

    private Statement conditional(int line) throws SyntaxError {
        List<Expression> conditions = new ArrayList<>();
        List<List<Statement>> branches = new ArrayList<>();
        List<Statement> otherwise = null;
        do {
            lexer.next();
            conditions.add(expression());
            expect(Lexer.THEN);
            branches.add(block());
        } while (token() == Lexer.ELSEIF);
        if (take(Lexer.ELSE)) {
            otherwise = block();
        }
        close(Lexer.END_WORD, Lexer.IF, line);
        return new Tree.If(conditions, branches, otherwise);
    }

    private Statement loopFor(int line) throws SyntaxError {
        lexer.next();
        int before = scope.visible.size();
        LuaString first = name();
        Statement loop;
        if (token() == '=') {
            lexer.next();
            Expression from = expression();
            expect(',');
            Expression to = expression();
            Expression step = take(',') ? expression() : null;
            expect(Lexer.DO);
            Variable variable = new Variable(first);
            hidden(3);
            declare(variable);
            loop = new Tree.Count(variable, from, to, step, loop(), line);
        } else if (token() == ',' || token() == Lexer.IN) {
            List<Variable> variables = new ArrayList<>(List.of(new Variable(first)));
            while (take(',')) {
                variables.add(new Variable(name()));
            }
            expect(Lexer.IN);
            int lineOfCall = lexer.line();
            List<Expression> over = expressions();
            expect(Lexer.DO);
            hidden(3);
            for (Variable variable : variables) {
                declare(variable);
            }
            loop = new Tree.Iterate(variables, over, loop(), lineOfCall);
        } else {
            throw lexer.error("'=' or 'in' expected");
        }
        close(Lexer.END_WORD, Lexer.FOR, line);
        forget(before);
        return loop;
    }

    /** Declares the hidden control variables of a loop, which count towards the limit on locals. */
    private void hidden(int count) throws SyntaxError {
        for (int i = 0; i < count; i++) {
            declare(new Variable(LuaString.latin("(for)")));
        }
    }

    private Statement function(int line) throws SyntaxError {
        lexer.next();
        Expression target = variable(name());
        boolean isMethod = false;
        while (token() == '.' || token() == ':') {
            isMethod = token() == ':';
            lexer.next();
            LuaString field = name();
            target = bounded(new Tree.Index(lexer.lastLine, target, new Tree.Constant(lexer.lastLine, field)));
            if (isMethod) {
                break;
            }
        }
        Expression body = body(isMethod, line);
        return new Tree.Assign(List.of(target(target)), List.of(body), line);
    }

    private Statement localFunction() throws SyntaxError {
        Variable variable = new Variable(name());
        declare(variable);
        return new Tree.DeclareFunction(variable, body(false, lexer.line()));
    }

    private Statement local() throws SyntaxError {
        List<Variable> variables = new ArrayList<>();
        do {
            variables.add(new Variable(name()));
            if (scope.visible.size() + variables.size() > MAX_LOCALS) {
                throw limit(scope.body, MAX_LOCALS, "local variables");
            }
        } while (take(','));
        List<Expression> values = take('=') ? expressions() : List.of();
        for (Variable variable : variables) {
            declare(variable);
        }
        return new Tree.Declare(variables, values, lexer.lastLine);
    }

    private Statement assignment() throws SyntaxError {
        Expression first = suffixed();
        if (first instanceof Tree.Call call) {
            return new Tree.Run(call);
        }
        List<Tree.Target> targets = new ArrayList<>();
        addTarget(first, targets);
        while (take(',')) {
            addTarget(suffixed(), targets);
        }
        expect('=');
        // With the spare capacity of its lists, an assignment would take more heap than the lexer counts for it.
        return new Tree.Assign(List.copyOf(targets), List.copyOf(expressions()), lexer.lastLine);
    }

    private void addTarget(Expression expression, List<Tree.Target> targets) throws SyntaxError {
        Tree.Target target = target(expression);
        if (targets.size() + levels >= MAX_LEVELS) {
            throw limit(scope.body, MAX_LEVELS - levels, "variables in assignment");
        }
        targets.add(target);
    }

    private Tree.Target target(Expression expression) throws SyntaxError {
        if (expression instanceof Tree.Target target) {
            return target;
        }
        throw lexer.error("syntax error");
    }

    // ---- expressions

    private List<Expression> expressions() throws SyntaxError {
        List<Expression> all = new ArrayList<>(List.of(expression()));
        while (take(',')) {
            all.add(expression());
        }
        return all;
    }

    private Expression expression() throws SyntaxError {
        return expression(0);
    }

    private static int priority(int token, boolean isRight) {
        return switch (token) {
            case Lexer.OR -> 1;
            case Lexer.AND -> 2;
            case '<', '>', Lexer.LESS_OR_EQUAL, Lexer.GREATER_OR_EQUAL, Lexer.EQUAL, Lexer.UNEQUAL -> 3;
            case Lexer.CONCAT -> isRight ? 4 : 5;
            case '+', '-' -> 6;
            case '*', '/', '%' -> 7;
            case '^' -> isRight ? 9 : 10;
            default -> 0;
        };
    }

    /** Parses an expression whose operators have a priority above {@code limit}. */
    private Expression expression(int limit) throws SyntaxError {
        enter();
        Expression left;
        int sign = token();
        if (sign == Lexer.NOT || sign == '-' || sign == '#') {
            lexer.next();
            left = unary(sign, expression(UNARY));
        } else {
            left = simple();
        }
        while (priority(token(), false) > limit) {
            int operator = token();
            lexer.next();
            Expression right = expression(priority(operator, true));
            Double result = fold(operator, left, right);
            left = result == null
                    ? bounded(new Tree.Operation(lexer.lastLine, operator, left, right))
                    : new Tree.Constant(lexer.lastLine, result);
        }
        levels--;
        return left;
    }

    /** Constant folding: the result of arithmetic on two numeric constants, or null. */
    private static @Nullable Double fold(int operator, Expression left, Expression right) {
        int instruction = Compiler.arithmetic(operator);
        if (instruction < 0
                || !(left instanceof Tree.Constant first && first.value instanceof Double m)
                || !(right instanceof Tree.Constant second && second.value instanceof Double n)
                || (n == 0 && (operator == '/' || operator == '%'))) {
            return null;
        }
        double result = Lua.calculate(instruction, m, n);
        return Double.isNaN(result) ? null : result;
    }

    private Expression unary(int sign, Expression of) {
        if (sign == '-' && of instanceof Tree.Constant constant && constant.value instanceof Double number) {
            return new Tree.Constant(lexer.lastLine, -number);
        }
        return new Tree.Operation(lexer.lastLine, sign, of, null);
    }

    private Expression simple() throws SyntaxError {
        Object constant;
        switch (token()) {
            case Lexer.NUMBER -> constant = lexer.number;
            case Lexer.STRING -> constant = lexer.string;
            case Lexer.NIL -> constant = null;
            case Lexer.TRUE -> constant = true;
            case Lexer.FALSE -> constant = false;
            case Lexer.DOTS -> {
                if (!scope.body.isVararg) {
                    throw lexer.error("cannot use '...' outside a vararg function");
                }
                scope.body.rest = null;
                lexer.next();
                return new Tree.Dots(lexer.lastLine);
            }
            case '{' -> {
                return table();
            }
            case Lexer.FUNCTION -> {
                lexer.next();
                return body(false, lexer.line());
            }
            default -> {
                return suffixed();
            }
        }
        lexer.next();
        return new Tree.Constant(lexer.lastLine, constant);
    }

    private Expression primary() throws SyntaxError {
        if (token() == Lexer.NAME) {
            return variable(name());
        } else if (token() != '(') {
            throw lexer.error("unexpected symbol");
        }
        int line = lexer.line();
        lexer.next();
        Expression inner = expression();
        close(')', '(', line);
        return inner instanceof Tree.Constant ? inner : new Tree.Single(lexer.lastLine, inner);
    }

    private Expression suffixed() throws SyntaxError {
        Expression expression = primary();
        while (true) {
            switch (token()) {
                case '.' -> {
                    lexer.next();
                    LuaString field = name();
                    expression = new Tree.Index(lexer.lastLine, expression, new Tree.Constant(lexer.lastLine, field));
                }
                case '[' -> {
                    lexer.next();
                    Expression key = expression();
                    expect(']');
                    expression = new Tree.Index(lexer.lastLine, expression, key);
                }
                case ':' -> {
                    lexer.next();
                    LuaString method = name();
                    expression = call(expression, method);
                }
                case '(', Lexer.STRING, '{' -> expression = call(expression, null);
                default -> {
                    return expression;
                }
            }
            bounded(expression);
        }
    }

    private Expression call(Expression function, @Nullable LuaString method) throws SyntaxError {
        int line = lexer.line();
        List<Expression> arguments;
        switch (token()) {
            case '(' -> {
                if (line != lexer.lastLine) {
                    throw lexer.error("ambiguous syntax (function call x new statement)");
                }
                lexer.next();
                arguments = token() == ')' ? List.of() : expressions();
                close(')', '(', line);
            }
            case '{' -> arguments = List.of(table());
            case Lexer.STRING -> {
                arguments = List.of(new Tree.Constant(line, lexer.string));
                lexer.next();
            }
            default -> throw lexer.error("function arguments expected");
        }
        return new Tree.Call(line, function, method, arguments);
    }

    private Expression table() throws SyntaxError {
        int line = lexer.line();
        List<Tree.Field> fields = new ArrayList<>();
        expect('{');
        while (token() != '}') {
            if (token() == '[') {
                lexer.next();
                Expression key = expression();
                expect(']');
                expect('=');
                fields.add(new Tree.Field(key, expression()));
            } else if (token() == Lexer.NAME && lexer.peek() == '=') {
                Expression key = new Tree.Constant(lexer.lastLine, name());
                expect('=');
                fields.add(new Tree.Field(key, expression()));
            } else {
                fields.add(new Tree.Field(null, expression()));
            }
            if (!take(',') && !take(';')) {
                break;
            }
        }
        close('}', '{', line);
        return bounded(new Tree.Table(lexer.lastLine, fields));
    }

    private Tree.Lambda body(boolean isMethod, int line) throws SyntaxError {
        List<Variable> parameters = new ArrayList<>();
        if (isMethod) {
            parameters.add(new Variable(LuaString.latin("self")));
        }
        boolean isVararg = false;
        expect('(');
        while (token() != ')' && !isVararg) {
            if (take(Lexer.DOTS)) {
                isVararg = true;
            } else if (token() == Lexer.NAME) {
                parameters.add(new Variable(name()));
            } else {
                throw lexer.error("<name> or '...' expected");
            }
            if (!isVararg && !take(',')) {
                break;
            } else if (!isVararg && token() == ')') {
                throw lexer.error("<name> or '...' expected");
            }
        }
        Body body = new Body(scope.body, line, parameters);
        body.isVararg = isVararg;
        body.rest = isVararg ? new Variable(LuaString.latin("arg")) : null;
        if (parameters.size() > MAX_LOCALS) {
            throw limit(body, MAX_LOCALS, "local variables");
        }
        expect(')');
        scope = new Scope(scope, body);
        if (body.rest != null) {
            declare(body.rest);
        }
        body.statements = statements();
        Scope around = scope.around;
        scope = around == null ? scope : around;
        close(Lexer.END_WORD, Lexer.FUNCTION, line);
        return new Tree.Lambda(lexer.lastLine, body);
    }
}
