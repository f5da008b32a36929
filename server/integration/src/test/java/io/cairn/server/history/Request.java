package io.cairn.server.history;

import java.util.List;

/**
 * What a client asks the server to run atomically.
 *
 * <p><i>Immutable.</i>
 *
 * @param db the database that is selected before and after it
 */
record Request(Form form, int db, List<Command> commands) {
    /** How the commands are sent. */
    enum Form {
        PLAIN,
        MULTI,
        /** A script that declares its keys. */
        EVAL,
        /** A script that does not. */
        EVAL_UNDECLARED
    }

    static Request plain(int db, String command) {
        return new Request(Form.PLAIN, db, List.of(Command.of(command)));
    }

    /** Whether a failed WAL append may be its reply. A plain read must be answered from committed data instead. */
    boolean mayBeRefused() {
        Command first = commands.get(0);
        return form != Form.PLAIN
                || first.isBlocking()
                || !(first.isRead() || first.name().equals("WATCH"));
    }

    @Override
    public String toString() {
        return "db" + db + " " + (form == Form.PLAIN ? commands.get(0) : form + " " + commands);
    }
}
