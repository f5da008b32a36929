package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.resp.ProtocolException;

/**
 * The commands that structure a replication stream, such as SELECT, MULTI and PING, as opposed to those that change
 * data.
 *
 * <p><i>Immutable.</i>
 */
public enum ControlCommand {
    /** Selects the database for the following commands. */
    SELECT("select"),
    /** Begins a transaction. */
    MULTI("multi"),
    /** Ends a transaction. */
    EXEC("exec"),
    /** The primary's heartbeat. */
    PING("ping"),
    /** Requests an acknowledgement; other subcommands are ignored. */
    REPLCONF("replconf"),
    /** A bare line feed, or an array without elements. */
    NONE(""),
    /** Every other command. */
    OTHER("");

    /** The length of the longest command name. */
    private static final int LONGEST = 8;

    private static final int MAX_DIGITS = 10;

    private final String word;

    ControlCommand(String word) {
        this.word = word;
    }

    /** Classifies a command by its name, ignoring case. A {@link SlotControlRecord} changes data, although it is a PING. */
    static ControlCommand of(byte[][] args) {
        if (args.length == 0) {
            return NONE;
        }
        return SlotControlRecord.isOne(args) ? OTHER : named(args[0]);
    }

    private static ControlCommand named(byte[] name) {
        return switch (name.length) {
            case 0 -> NONE;
            case 4 -> is(name, PING) ? PING : is(name, EXEC) ? EXEC : OTHER;
            case 5 -> is(name, MULTI) ? MULTI : OTHER;
            case 6 -> is(name, SELECT) ? SELECT : OTHER;
            case LONGEST -> is(name, REPLCONF) ? REPLCONF : OTHER;
            default -> OTHER;
        };
    }

    private static boolean is(byte[] name, ControlCommand verb) {
        return is(name, verb.word);
    }

    /** Returns whether {@code bytes} starts with the given word, ignoring case. */
    private static boolean is(byte[] bytes, String lowerCase) {
        for (int i = 0; i < lowerCase.length(); i++) {
            if ((bytes[i] | 0x20) != lowerCase.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Parses the database index of a SELECT. */
    static int database(byte[][] args) {
        if (args.length != 2) {
            throw new ProtocolException("SELECT with " + (args.length - 1) + " arguments");
        }
        byte[] digits = args[1];
        long db = 0;
        for (int i = 0; i < digits.length; i++) {
            int digit = digits[i] - '0';
            if (digit < 0 || digit > 9 || i >= MAX_DIGITS) {
                throw new ProtocolException("SELECT with an invalid database index");
            }
            db = db * 10 + digit;
        }
        if (digits.length == 0 || db > Integer.MAX_VALUE) {
            throw new ProtocolException("SELECT with an invalid database index");
        }
        return (int) db;
    }

    /** Returns whether this is a pub/sub message or a SCRIPT command, neither of which changes data. */
    static boolean isMessage(byte[][] args) {
        return isWord(args[0], "publish") || isWord(args[0], "spublish") || isWord(args[0], "script");
    }

    /**
     * Returns whether this records a change of cluster slots. Such commands are internal and valid only in this
     * replication history.
     */
    static boolean isClusterInternal(byte[][] args) {
        return isWord(args[0], "cluster") || SlotControlRecord.isOne(args);
    }

    private static boolean isWord(byte[] name, String lowerCase) {
        return name.length == lowerCase.length() && is(name, lowerCase);
    }

    static boolean isGetAck(byte[][] args) {
        return args.length >= 2 && args[1].length == 6 && is(args[1], "getack");
    }

    /**
     * Returns whether this is Cairn's {@code REPLCONF GETACK FACK}, which asks for the offset synced to disk. Other
     * servers ignore the last argument.
     */
    static boolean asksForSynced(byte[][] args) {
        return args.length == 3 && isWord(args[2], "fack");
    }
}
