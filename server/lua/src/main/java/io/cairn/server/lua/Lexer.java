package io.cairn.server.lua;

import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Splits source code into tokens. */
final class Lexer {
    static final int END = -1;
    static final int NAME = 256;
    static final int STRING = 257;
    static final int NUMBER = 258;
    static final int CONCAT = 259;
    static final int DOTS = 260;
    static final int EQUAL = 261;
    static final int GREATER_OR_EQUAL = 262;
    static final int LESS_OR_EQUAL = 263;
    static final int UNEQUAL = 264;
    static final int AND = 265;
    static final int BREAK = 266;
    static final int DO = 267;
    static final int ELSE = 268;
    static final int ELSEIF = 269;
    static final int END_WORD = 270;
    static final int FALSE = 271;
    static final int FOR = 272;
    static final int FUNCTION = 273;
    static final int IF = 274;
    static final int IN = 275;
    static final int LOCAL = 276;
    static final int NIL = 277;
    static final int NOT = 278;
    static final int OR = 279;
    static final int REPEAT = 280;
    static final int RETURN = 281;
    static final int THEN = 282;
    static final int TRUE = 283;
    static final int UNTIL = 284;
    static final int WHILE = 285;

    private static final String[] TEXTS = {
        "<name>", "<string>", "<number>", "..", "...", "==", ">=", "<=", "~=", "and", "break", "do", "else", "elseif",
        "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or", "repeat", "return", "then", "true",
        "until", "while"
    };
    private static final Map<LuaString, Integer> KEYWORDS = new HashMap<>();

    static {
        for (int word = AND; word <= WHILE; word++) {
            KEYWORDS.put(LuaString.latin(TEXTS[word - NAME]), word);
        }
    }

    private final byte[] text;
    private final String source;
    private final Watch watch;
    private final Map<LuaString, LuaString> strings = new HashMap<>();
    private int at;
    private int from; // start of the most recently read token
    private int line = 1;
    private int checkedAt;
    private long tokens;
    private long reportAtBytes = FIRST_REPORT_BYTES;

    int token; // the current token
    int lastLine = 1; // line of the previous token
    LuaString string = LuaString.EMPTY;
    double number;

    private int ahead = Integer.MIN_VALUE;
    private LuaString aheadString = LuaString.EMPTY;
    private double aheadNumber;

    private static final int CHECK_BYTES = 4096;
    private static final int COMPILED = 64; // compiling a byte takes as long as copying this many

    private static final int TOKEN_BYTES = 64; // heap per token for the syntax tree and the code
    private static final long FIRST_REPORT_BYTES = 1 << 20;

    Lexer(byte[] text, String source, Watch watch) {
        this.text = text;
        this.source = source;
        this.watch = watch;
    }

    int line() {
        return line;
    }

    void next() throws SyntaxError {
        lastLine = line;
        if (ahead != Integer.MIN_VALUE) {
            token = ahead;
            string = aheadString;
            number = aheadNumber;
            ahead = Integer.MIN_VALUE;
            return;
        }
        token = read();
    }

    /** The token after the current one. */
    int peek() throws SyntaxError {
        LuaString keptString = string;
        double keptNumber = number;
        ahead = read();
        aheadString = string;
        aheadNumber = number;
        string = keptString;
        number = keptNumber;
        return ahead;
    }

    private int ch() {
        return at < text.length ? text[at] & 0xFF : END;
    }

    private int ch(int distance) {
        return at + distance < text.length ? text[at + distance] & 0xFF : END;
    }

    private int read() throws SyntaxError {
        if (at - checkedAt > CHECK_BYTES) {
            watch.checkAllocation((long) (at - checkedAt) * COMPILED);
            checkedAt = at;
            if (tokens * TOKEN_BYTES > reportAtBytes) {
                reportAtBytes = watch.holds(tokens * TOKEN_BYTES);
            }
        }
        tokens++;
        while (true) {
            from = at;
            int ch = ch();
            switch (ch) {
                case END -> {
                    return END;
                }
                case '\n', '\r' -> newLine();
                case '-' -> {
                    at++;
                    if (ch() != '-') {
                        return '-';
                    }
                    skipComment();
                }
                case '[' -> {
                    int level = bracket();
                    if (level >= 0) {
                        string = longText(level, false);
                        return STRING;
                    } else if (level == -1) {
                        at++;
                        return '[';
                    }
                    at = from - level;
                    throw error("invalid long string delimiter", STRING);
                }
                case '=' -> {
                    return either('=', EQUAL);
                }
                case '<' -> {
                    return either('=', LESS_OR_EQUAL);
                }
                case '>' -> {
                    return either('=', GREATER_OR_EQUAL);
                }
                case '~' -> {
                    return either('=', UNEQUAL);
                }
                case '"', '\'' -> {
                    string = quoted(ch);
                    return STRING;
                }
                case '.' -> {
                    if (isDigit(ch(1))) {
                        return number();
                    }
                    at++;
                    if (ch() != '.') {
                        return '.';
                    }
                    at++;
                    if (ch() != '.') {
                        return CONCAT;
                    }
                    at++;
                    return DOTS;
                }
                default -> {
                    if (Conversions.isSpace(ch)) {
                        at++;
                    } else if (isDigit(ch)) {
                        return number();
                    } else if (isLetter(ch)) {
                        return word();
                    } else {
                        at++;
                        return ch;
                    }
                }
            }
        }
    }

    private int either(int second, int both) {
        int first = ch();
        at++;
        if (ch() != second) {
            return first;
        }
        at++;
        return both;
    }

    private void newLine() {
        int first = ch();
        at++;
        if ((ch() == '\n' || ch() == '\r') && ch() != first) {
            at++;
        }
        line++;
    }

    private static boolean isDigit(int ch) {
        return ch >= '0' && ch <= '9';
    }

    private static boolean isLetter(int ch) {
        return (ch >= 'a' && ch <= 'z') || (ch >= 'A' && ch <= 'Z') || ch == '_';
    }

    /**
     * The level of the long bracket that starts here. If it is not one, returns -1 minus the number of equals signs.
     */
    private int bracket() {
        int level = 0;
        while (ch(level + 1) == '=') {
            level++;
        }
        return ch(level + 1) == '[' ? level : -level - 1;
    }

    private void skipComment() throws SyntaxError {
        at++;
        if (ch() == '[') {
            int level = bracket();
            if (level >= 0) {
                longText(level, true);
                return;
            }
        }
        while (ch() != END && ch() != '\n' && ch() != '\r') {
            at++;
        }
    }

    private LuaString longText(int level, boolean isComment) throws SyntaxError {
        at += level + 2;
        if (ch() == '\n' || ch() == '\r') {
            newLine();
        }
        ByteArrayOutputStream found = new ByteArrayOutputStream();
        while (true) {
            int ch = ch();
            if (ch == END) {
                throw error(isComment ? "unfinished long comment" : "unfinished long string", END);
            } else if (ch == ']' && closes(level)) {
                at += level + 2;
                return LuaString.of(found.toByteArray());
            } else if (ch == '[' && level == 0 && ch(1) == '[') {
                at += 2;
                throw error("nesting of [[...]] is deprecated", (int) '[');
            } else if (ch == '\n' || ch == '\r') {
                newLine();
                found.write('\n');
            } else {
                found.write(ch);
                at++;
            }
        }
    }

    private boolean closes(int level) {
        for (int i = 1; i <= level; i++) {
            if (ch(i) != '=') {
                return false;
            }
        }
        return ch(level + 1) == ']';
    }

    private LuaString quoted(int quote) throws SyntaxError {
        at++;
        int start = at;
        while (ch() != quote && ch() != '\\' && ch() != END && ch() != '\n' && ch() != '\r') {
            at++;
        }
        ByteArrayOutputStream found = new ByteArrayOutputStream();
        found.write(text, start, at - start);
        while (ch() != quote) {
            int ch = ch();
            if (ch == END) {
                throw error("unfinished string", END);
            } else if (ch == '\n' || ch == '\r') {
                throw errorInString("unfinished string", quote, found);
            } else if (ch == '\\') {
                escaped(quote, found);
            } else {
                found.write(ch);
                at++;
            }
        }
        at++;
        return unique(LuaString.of(found.toByteArray()));
    }

    /** Lua quotes the string as far as it has decoded it. */
    private SyntaxError errorInString(String message, int quote, ByteArrayOutputStream found) {
        return error(
                message + " near '" + (char) quote
                        + cut(LuaString.of(found.toByteArray()).latin()) + "'",
                null);
    }

    private void escaped(int quote, ByteArrayOutputStream found) throws SyntaxError {
        at++;
        int ch = ch();
        int plain = "abfnrtv".indexOf(ch);
        if (ch == END) {
            return; // the caller reports the unfinished string
        } else if (plain >= 0) {
            found.write("\7\b\f\n\r\t\013".charAt(plain));
            at++;
        } else if (ch == '\n' || ch == '\r') {
            newLine();
            found.write('\n');
        } else if (isDigit(ch)) {
            int value = 0;
            for (int i = 0; i < 3 && isDigit(ch()); i++) {
                value = value * 10 + ch() - '0';
                at++;
            }
            if (value > 255) {
                throw errorInString("escape sequence too large", quote, found);
            }
            found.write(value);
        } else {
            found.write(ch);
            at++;
        }
    }

    private int number() throws SyntaxError {
        while (isDigit(ch()) || ch() == '.') {
            at++;
        }
        if (ch() == 'e' || ch() == 'E') {
            at++;
            if (ch() == '+' || ch() == '-') {
                at++;
            }
        }
        while (isDigit(ch()) || isLetter(ch())) {
            at++;
        }
        Double value = Conversions.number(part());
        if (value == null) {
            throw error("malformed number", NUMBER);
        }
        number = value;
        return NUMBER;
    }

    private int word() {
        while (isDigit(ch()) || isLetter(ch())) {
            at++;
        }
        LuaString found = unique(part());
        Integer word = KEYWORDS.get(found);
        if (word != null) {
            return word;
        }
        string = found;
        return NAME;
    }

    private LuaString part() {
        return LuaString.of(java.util.Arrays.copyOfRange(text, from, at));
    }

    private LuaString unique(LuaString found) {
        LuaString known = strings.putIfAbsent(found, found);
        return known == null ? found : known;
    }

    // ---- errors

    /** A syntax error near the current token. */
    SyntaxError error(String message) {
        return error(message, token);
    }

    /** A syntax error near the given token, or without a token if it is null. */
    SyntaxError error(String message, @Nullable Integer blamed) {
        String near = "";
        if (blamed != null && blamed != 0) {
            near = " near '" + (blamed >= NAME && blamed <= NUMBER ? cut(part().latin()) : text(blamed)) + "'";
        }
        return new SyntaxError(Prototype.shortSource(source) + ":" + line + ": " + message + near);
    }

    private static String cut(String found) {
        int zero = found.indexOf(0);
        return zero < 0 ? found : found.substring(0, zero);
    }

    static String text(int token) {
        if (token == END) {
            return "<eof>";
        } else if (token >= NAME) {
            return TEXTS[token - NAME];
        }
        return token < ' ' || token == 127 ? "char(" + token + ")" : String.valueOf((char) token);
    }
}
