package io.cairn.server.acl;

import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The commands that a selector allows. Rules apply in order. They are kept for display, except those superseded by a
 * later rule for the same command or category.
 *
 * <pre>
 *   +get  -get          a command, with its subcommands if it has any
 *   +config|get         a subcommand
 *   +select|0           a command with that first argument
 *   +@read  -@read      all commands of a category; @all are all
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
final class CommandRules {
    private static final String ALL = "@all";

    private final KnownCommands known;
    private final boolean beginsWithAll;
    private final List<String> rules;
    private final BitSet allowed; // by command index
    private final Map<Integer, List<String>> firstArguments; // for commands allowed only with these first arguments

    private CommandRules(
            KnownCommands known,
            boolean beginsWithAll,
            List<String> rules,
            BitSet allowed,
            Map<Integer, List<String>> firstArguments) {
        this.known = known;
        this.beginsWithAll = beginsWithAll;
        this.rules = rules;
        this.allowed = allowed;
        this.firstArguments = firstArguments;
    }

    /** Returns rules that allow all commands or none. */
    static CommandRules of(KnownCommands known, boolean all) {
        BitSet allowed = new BitSet(known.count());
        allowed.set(0, known.count(), all);
        return new CommandRules(known, all, List.of(), allowed, Map.of());
    }

    KnownCommands known() {
        return known;
    }

    boolean isEverything() {
        return allowed.cardinality() == known.count();
    }

    /** Whether the command name and the first argument are allowed. */
    boolean allows(CommandTable.Entry entry, byte[][] args) {
        if (allowed.get(entry.index()) || entry.is(Flag.NO_AUTH)) {
            return true;
        }
        List<String> first = firstArguments.get(entry.index());
        if (first == null || args.length < 2) {
            return false;
        }
        return first.contains(new String(args[1], StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT));
    }

    /** Returns a copy with an additional rule, which starts with a plus or minus sign. */
    CommandRules with(String rule) {
        boolean adds = rule.startsWith("+");
        String name = rule.substring(1).toLowerCase(Locale.ROOT);
        if (name.equals(ALL)) {
            return of(known, adds);
        }
        CommandRules next = new CommandRules(
                known, beginsWithAll, new ArrayList<>(rules), (BitSet) allowed.clone(), new HashMap<>(firstArguments));
        CommandTable.Entry entry = known.find(name);
        if (entry != null) {
            next.change(entry, adds);
        } else if (name.startsWith("@")) {
            next.changeCategory(name.substring(1), adds);
        } else {
            next.addFirstArgument(name, adds);
        }
        next.rules.removeIf(old ->
                old.startsWith(name, 1) && (old.length() == name.length() + 1 || old.charAt(name.length() + 1) == '|'));
        next.rules.add(rule.charAt(0) + name);
        return next;
    }

    private void change(CommandTable.Entry entry, boolean adds) {
        allowed.set(entry.index(), adds);
        firstArguments.remove(entry.index());
        for (CommandTable.Entry sub : known.subcommands(entry)) {
            allowed.set(sub.index(), adds);
        }
    }

    private void changeCategory(String category, boolean adds) {
        BitSet members = known.category(category);
        if (members == null) {
            throw AclException.unknownCommand();
        }
        if (adds) {
            allowed.or(members);
        } else {
            allowed.andNot(members);
        }
        firstArguments.keySet().removeIf(members::get);
    }

    private void addFirstArgument(String name, boolean adds) {
        int bar = name.lastIndexOf('|');
        CommandTable.Entry entry = bar < 0 || !adds ? null : known.find(name.substring(0, bar));
        if (entry == null) {
            throw AclException.unknownCommand();
        }
        if (bar == name.length() - 1) {
            throw AclException.syntax();
        }
        if (entry.isContainer()) {
            throw AclException.unknownCommand();
        }
        if (entry.command().name().indexOf('|') > 0) {
            throw new AclException("Allowing first-arg of a subcommand is not supported");
        }
        List<String> arguments = new ArrayList<>(firstArguments.getOrDefault(entry.index(), List.of()));
        arguments.add(NamePattern.checked(name.substring(bar + 1)));
        firstArguments.put(entry.index(), arguments);
    }

    /** Formats the rules in ACL syntax. */
    @Override
    public String toString() {
        String begin = (beginsWithAll ? '+' : '-') + ALL;
        return rules.isEmpty() ? begin : begin + " " + String.join(" ", rules);
    }
}
