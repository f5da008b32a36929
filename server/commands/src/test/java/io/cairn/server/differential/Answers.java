package io.cairn.server.differential;

import io.cairn.server.command.Doubles;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Replies as plain values, as {@link Subject} describes them.
 *
 * <p><i>Immutable.</i>
 */
public final class Answers {
    /** Numbers greater than this are times of the present. */
    private static final long FAR_MILLIS = 1_000_000_000_000L;

    /** Fields of XINFO that depend on the clock or on how entries are stored. */
    private static final Set<String> HIDDEN = Set.of("$idle", "$seen-time", "$radix-tree-nodes");

    /** Fields of XINFO that Redis 7.0 lacks or counts wrongly, or that replication and dump files do not preserve. */
    private static final Set<String> NOT_PORTABLE = Set.of(
            "$radix-tree-keys",
            "$active-time",
            "$lag",
            "$entries-read",
            "$idmp-duration",
            "$idmp-maxsize",
            "$pids-tracked",
            "$iids-tracked",
            "$iids-added",
            "$iids-duplicates");

    /** The first ID that Redis gives an empty stream that it loads from RDB version 9; otherwise it is 0-0. */
    private static final String NO_FIRST_ID = "$18446744073709551615-18446744073709551615";

    private Answers() {}

    /** What a RESP2 client sees of a reply. */
    public static Object of(Reply reply) {
        if (reply instanceof Reply.Simple simple) {
            return "+" + simple.text();
        } else if (reply instanceof Reply.Error error) {
            return error(error.text());
        } else if (reply instanceof Reply.Int integer) {
            return integer.value();
        } else if (reply instanceof Reply.Bulk bulk) {
            return "$" + new String(bulk.bytes(), bulk.from(), bulk.to() - bulk.from(), StandardCharsets.ISO_8859_1);
        } else if (reply instanceof Reply.Null || reply instanceof Reply.NullArray) {
            return Subject.NIL;
        } else if (reply instanceof Reply.Array array) {
            return list(array.items());
        } else if (reply instanceof Reply.Pairs pairs) {
            return list(pairs.items());
        } else if (reply instanceof Reply.Members members) {
            return list(members.items());
        } else if (reply instanceof Reply.Real real) {
            return "$" + new String(Doubles.format(real.value()), StandardCharsets.ISO_8859_1);
        } else if (reply instanceof Reply.Decimal decimal) {
            return "$" + new String(decimal.digits(), StandardCharsets.ISO_8859_1);
        } else if (reply instanceof Reply.Bool bool) {
            return bool.value() ? 1L : 0L;
        }
        throw new IllegalArgumentException("not compared: " + reply);
    }

    /** An error line up to the first byte that is no printable ASCII: what follows is not compared. */
    static String error(String text) {
        return "-" + text.replaceFirst("(?s)[^ -~].*", "");
    }

    private static List<Object> list(List<? extends Reply> items) {
        List<Object> list = new ArrayList<>(items.size());
        items.forEach(item -> list.add(of(item)));
        return list;
    }

    /** The same answer with nothing for times and for the inner life of streams: XINFO and XPENDING. */
    public static Object timeless(Object answer) {
        if (!(answer instanceof List<?> items)) {
            return answer instanceof Long number && number > FAR_MILLIS ? "time" : answer;
        }
        List<Object> timeless = new ArrayList<>();
        boolean pending = items.size() == 4 && items.get(2) instanceof Long && items.get(3) instanceof Long;
        for (int i = 0; i < items.size(); i++) {
            Object field = i % 2 == 1 ? items.get(i - 1) : "";
            boolean wasActive = field.equals("$inactive") && !items.get(i).equals(-1L);
            boolean hidden = (pending && i == 2) || HIDDEN.contains(field) || wasActive;
            // Redis reports a negative lag after XSETID has lowered the number of added entries.
            boolean isNegativeLag = field.equals("$lag") && items.get(i) instanceof Long lag && lag < 0;
            timeless.add(hidden ? "hidden" : isNegativeLag ? 0L : timeless(items.get(i)));
        }
        return timeless;
    }

    /** The part of an XINFO STREAM reply that must be equal on every server that has a copy of the stream. */
    public static Object portable(Object answer) {
        if (!(answer instanceof List<?> items)) {
            return answer;
        }
        List<Object> portable = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            if (i % 2 == 0 && NOT_PORTABLE.contains(items.get(i))) {
                i++;
            } else {
                boolean isFirstId = i % 2 == 1 && items.get(i - 1).equals("$recorded-first-entry-id");
                portable.add(isFirstId && items.get(i).equals(NO_FIRST_ID) ? "$0-0" : portable(items.get(i)));
            }
        }
        return portable;
    }

    /** Members with their scores as numbers, since versions differ in the digits that they print and in the sign of zero. */
    public static List<Object> numericScores(List<?> pairs) {
        List<Object> scores = new ArrayList<>(pairs);
        for (int i = 1; i < scores.size(); i += 2) {
            String text = ((String) scores.get(i)).substring(1);
            scores.set(i, text.endsWith("inf") ? text : Double.valueOf(0.0 + Double.parseDouble(text)));
        }
        return scores;
    }

    /**
     * The reply of OBJECT ENCODING, without the distinctions that depend on the memory layout of Redis: when a string, a list or a set of
     * words leaves its compact encoding.
     */
    static Object encodingClass(Object type, Object encoding) {
        if (type.equals("+string") && encoding.equals("$embstr")) {
            return "$raw";
        }
        if (encoding.equals("$listpack")) {
            return type.equals("+list") ? "$quicklist" : type.equals("+set") ? "$hashtable" : encoding;
        }
        return encoding;
    }

    /** The same answer with the items of a list in order. */
    public static Object sorted(Object answer) {
        if (!(answer instanceof List<?> items)) {
            return answer;
        }
        List<Object> sorted = new ArrayList<>(items);
        sorted.sort(Comparator.comparing(Object::toString));
        return sorted;
    }

    /** The same answer with the pairs of a list in order. */
    public static Object sortedPairs(Object answer) {
        if (!(answer instanceof List<?> items)) {
            return answer;
        }
        List<Object> pairs = new ArrayList<>();
        for (int at = 0; at + 1 < items.size(); at += 2) {
            pairs.add(List.of(items.get(at), items.get(at + 1)));
        }
        return sorted(pairs);
    }

    /** Arguments for messages. */
    public static String text(byte[]... args) {
        StringBuilder text = new StringBuilder();
        for (byte[] arg : args) {
            text.append(text.isEmpty() ? "" : " ").append('"');
            for (byte b : arg) {
                if (b < ' ' || b == '"' || b == '\\' || b == 127) {
                    text.append("\\x")
                            .append(Character.forDigit(b >> 4 & 15, 16))
                            .append(Character.forDigit(b & 15, 16));
                } else {
                    text.append((char) b);
                }
            }
            text.append('"');
        }
        return text.toString();
    }
}
