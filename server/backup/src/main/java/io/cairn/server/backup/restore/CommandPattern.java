package io.cairn.server.backup.restore;

import io.cairn.server.command.CommandTable;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.ReplicatedCommands;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A command to search for: its name, in any case, followed by its first arguments or by some of its keys.
 *
 * <p><i>Immutable.</i>
 *
 * @param ignoresCase whether the case of the first arguments is ignored too
 */
record CommandPattern(List<String> words, boolean ignoresCase) {
    private static final CommandTable TABLE =
            new CommandTable(ReplicatedCommands.stream(new Broker(), FunctionEngine.TRUSTING));

    CommandPattern(String command, boolean ignoresCase) {
        this(List.of(command.strip().split("\\s+")), ignoresCase);
    }

    boolean matches(byte[][] args) {
        return args.length >= words.size()
                && text(args[0]).equalsIgnoreCase(words.getFirst())
                && (startsWithWords(args) || hasKeys(args));
    }

    private boolean startsWithWords(byte[][] args) {
        for (int i = 1; i < words.size(); i++) {
            String arg = text(args[i]);
            if (ignoresCase ? !arg.equalsIgnoreCase(words.get(i)) : !arg.equals(words.get(i))) {
                return false;
            }
        }
        return true;
    }

    private boolean hasKeys(byte[][] args) {
        CommandTable.Entry entry = TABLE.find(args);
        if (entry == null || !entry.command().accepts(args.length)) {
            return false;
        }
        Set<String> missing = new HashSet<>(words.subList(1, words.size()));
        entry.command().eachKey(0, args, (key, db) -> missing.remove(text(key)));
        return missing.isEmpty();
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }
}
