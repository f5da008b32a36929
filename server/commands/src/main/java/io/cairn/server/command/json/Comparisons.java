package io.cairn.server.command.json;

import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.types.json.Document;
import io.cairn.engine.types.json.Items;
import io.cairn.engine.types.json.JsonText;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.JsonValue.Kind;
import io.cairn.engine.types.json.TextBuffer;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.json.JsonPath.Operator;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares values of one document with each other or with arguments, for filters and JSON.ARRINDEX.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Comparisons {
    /** The steps to find an item in a paged container. */
    private static final int PAGE_STEPS = 256;

    /** Compiled expressions are discarded once they take more than this much heap. */
    private static final int KEPT_REGEX_BYTES = 4 << 20;

    private final Document document;
    private final Work work;
    private final Map<String, Regex> regexes = new HashMap<>();
    private @Nullable HeapReservation regexHeap;
    private long regexBytes;
    private boolean isExact = true;
    private boolean areValid = true;

    Comparisons(Document document, Work work) {
        this.document = document;
        this.work = work;
    }

    /** Returns the steps to scan a value's stored text, or to find an item in it. */
    static long steps(JsonValue value) {
        return value.isPaged() ? PAGE_STEPS : 1 + value.length() / Work.BYTES_PER_STEP;
    }

    /**
     * Throws unless Redis is known to agree with the results of all regular expressions so far. Cairn thus never logs such
     * a write, and a replica of Redis reports it. A write also fails if Redis agrees that an expression is invalid.
     */
    void requireExact(boolean isWrite) {
        if (isWrite && !(isExact && areValid)) {
            throw new CommandException("ERR a write cannot use a regular expression that Redis may read differently");
        }
        if (!isExact) {
            throw new CommandException("ERR Redis may read this regular expression differently: use the syntax that"
                    + " Rust and RE2 share, and word boundaries only on ASCII text");
        }
    }

    /** Runs comparisons that {@link #requireExact} ignores, and returns whether it would have allowed them in a write. */
    boolean isExactAside(Runnable comparisons) {
        boolean wasExact = isExact;
        boolean wereValid = areValid;
        isExact = true;
        areValid = true;
        comparisons.run();
        boolean isAllowed = isExact && areValid;
        isExact = wasExact;
        areValid = wereValid;
        return isAllowed;
    }

    /** Evaluates a filter's comparison. Missing operands and values of different kinds are only unequal. */
    boolean holds(@Nullable JsonValue left, Operator operator, @Nullable JsonValue right) {
        if (left == null || right == null || !areOfOneKind(left, right)) {
            return operator == Operator.NOT_EQUAL;
        }
        if (operator == Operator.MATCHES) {
            return left.kind() == Kind.STRING && matches(left, right);
        }
        if (left.isContainer()) {
            return (operator == Operator.EQUAL || operator == Operator.NOT_EQUAL)
                    && areEqual(left, right, 0) == (operator == Operator.EQUAL);
        }
        int order = order(left, right);
        return switch (operator) {
            case EQUAL -> order == 0;
            case LESS -> order < 0;
            case LESS_OR_EQUAL -> order <= 0;
            case GREATER -> order > 0;
            case GREATER_OR_EQUAL -> order >= 0;
            case NOT_EQUAL, MATCHES -> order != 0;
        };
    }

    static boolean areOfOneKind(JsonValue left, JsonValue right) {
        return left.isNumber() ? right.isNumber() : left.kind() == right.kind();
    }

    /** Returns whether two values are equal. An integer differs from any double, and the order of members is ignored. */
    boolean areEqual(JsonValue left, JsonValue right, int depth) {
        work.search(1);
        work.limitRecursion(depth);
        if (left.kind() != right.kind()) {
            return false;
        }
        if (left.kind() == Kind.INTEGER) {
            return Arrays.equals(left.bytes(), left.from(), left.to(), right.bytes(), right.from(), right.to());
        }
        if (left.isContainer() || left.kind() == Kind.STRING) {
            work.search(steps(left) + steps(right));
            if (document.count(left) != document.count(right)) {
                return false;
            }
        }
        return left.isContainer() ? haveEqualItems(left, right, depth) : order(left, right) == 0;
    }

    private boolean haveEqualItems(JsonValue left, JsonValue right, int depth) {
        Items inOrder = document.items(right, 0);
        for (Items items = document.items(left, 0); items.next() && inOrder.next(); ) {
            Items other = inOrder;
            if (left.kind() == Kind.OBJECT && !areEqual(items.name(), inOrder.name(), depth)) {
                work.search(steps(right));
                other = document.member(right, items.name());
            }
            if (other == null || !areEqual(items.value(), other.value(), depth + 1)) {
                return false;
            }
        }
        return true;
    }

    /** Orders two numbers, strings, booleans or nulls. */
    private int order(JsonValue left, JsonValue right) {
        if (left.isLong() && right.isLong()) {
            return Long.compare(left.asLong(), right.asLong());
        }
        if (left.isNumber()) {
            return Double.compare(left.asDouble() + 0.0, right.asDouble() + 0.0); // The sum turns -0.0 into 0.0.
        }
        if (left.kind() != Kind.STRING) {
            return Boolean.compare(left.isTrue(), right.isTrue());
        }
        HeapReservation heap = work.temporaryHeap();
        int order = Arrays.compareUnsigned(utf8(left, heap), utf8(right, heap));
        heap.release();
        return order;
    }

    private boolean matches(JsonValue string, JsonValue expression) {
        HeapReservation heap = work.temporaryHeap();
        Regex regex = compiled(new String(utf8(expression, heap), StandardCharsets.UTF_8));
        byte[] text = utf8(string, heap);
        boolean isFound = regex.isFoundIn(text, work);
        isExact &= regex.isExactFor(text);
        if (!work.isReplayed() && regex.lacksTablesFor(text)) {
            throw new CommandException("ERR the regular expression has a class or ignores case, and a string has a"
                    + " character that is newer than its Unicode tables");
        }
        areValid &= regex.isValid();
        heap.release();
        return isFound;
    }

    private Regex compiled(String source) {
        Regex regex = regexes.get(source);
        if (regex != null) {
            return regex;
        }
        if (regexHeap == null) {
            regexHeap = work.temporaryHeap();
        } else if (regexBytes > KEPT_REGEX_BYTES) { // Each item of a document may bring its own expression.
            regexes.clear();
            regexHeap.release();
            regexBytes = 0;
        }
        regex = new Regex(source, work, regexHeap);
        regexBytes += regex.heapBytes();
        regexes.put(source, regex);
        return regex;
    }

    private byte[] utf8(JsonValue string, HeapReservation heap) {
        long bytes = string.isPaged() ? document.count(string) : string.length();
        work.search(1 + bytes / (Work.BYTES_PER_STEP / 4));
        if (!string.isPaged()) {
            return JsonText.unquote(string.bytes(), string.from(), string.to());
        }
        TextBuffer text = new TextBuffer(bytes + 2, more -> heap.addNew(2 * more));
        document.appendText(string, text);
        return JsonText.unquote(text.bytes(), 0, text.length());
    }
}
