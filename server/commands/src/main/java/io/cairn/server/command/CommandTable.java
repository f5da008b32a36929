package io.cairn.server.command;

import io.cairn.engine.keyspace.DbKey;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The table of all commands. Lookup by name ignores case and does not allocate a string.
 *
 * <p>{@link #CommandTable(List)} takes the declarations of all command families, and the table never changes
 * afterwards.
 *
 * <p><i>Immutable.</i>
 */
public final class CommandTable {
    private final List<Entry> all = new ArrayList<>();
    private final List<Entry> top;
    private final Names names;

    /**
     * A command with the properties that the dispatcher needs, precomputed from its declaration.
     *
     * <p><i>Immutable.</i>
     */
    public static final class Entry {
        private static final int NO_KEY = 0;
        private static final int MANY_KEYS = -1;
        private static final Set<Flag> SIMPLE_FLAGS = Set.of(Flag.READONLY, Flag.WRITE, Flag.DENYOOM, Flag.FAST);

        private final Command command;
        private final int index;
        private final @Nullable Names subcommands;
        private final int flags;
        private final int onlyKey;
        private final boolean onlyDeclaredKeys;
        private final boolean simple;
        private final @Nullable ElementSpec elements;

        private Entry(Command command, int index, @Nullable Names subcommands) {
            this.command = command;
            this.index = index;
            this.subcommands = subcommands;
            int bits = 0;
            for (Flag flag : command.flags()) {
                bits |= 1 << flag.ordinal();
            }
            flags = bits;
            onlyKey = command.otherKeys() == null ? onlyKey(command.keys()) : MANY_KEYS;
            elements = command.elements();
            if (elements != null && onlyKey <= NO_KEY) {
                throw new IllegalArgumentException(
                        "'" + command.name() + "' declares elements but does not have exactly one key");
            }
            onlyDeclaredKeys = onlyKey != NO_KEY
                    && (is(Flag.WRITE) || is(Flag.READONLY))
                    && !is(Flag.EXCLUSIVE)
                    && !is(Flag.OFF_LOOP)
                    && !is(Flag.WHOLE_KEYSPACE)
                    && !is(Flag.BLOCKING);
            simple = onlyDeclaredKeys && SIMPLE_FLAGS.containsAll(command.flags());
        }

        private static int onlyKey(List<KeySpec> specs) {
            if (specs.isEmpty()) {
                return NO_KEY;
            }
            KeySpec first = specs.get(0);
            boolean one = specs.size() == 1 && first.find() == KeySpec.Find.RANGE && first.last() == first.begin();
            return one ? first.begin() : MANY_KEYS;
        }

        /** The declaration. */
        public Command command() {
            return command;
        }

        /** The zero-based index of the command in the table. */
        public int index() {
            return index;
        }

        /** Whether the command has the flag. */
        public boolean is(Flag flag) {
            return (flags & 1 << flag.ordinal()) != 0;
        }

        /** Whether it is a container of subcommands. */
        public boolean isContainer() {
            return subcommands != null;
        }

        /** Whether the keys must be locked before the command runs: it writes, or reads several keys atomically. */
        public boolean locks() {
            return onlyKey == MANY_KEYS || (onlyKey != NO_KEY && is(Flag.WRITE));
        }

        /** Whether a replicated or replayed call must run exclusively because its keys are not known in advance. */
        public boolean isExclusive(byte[][] args) {
            return (is(Flag.EXCLUSIVE) || command.otherKeys() != null) && command.isExclusive(args);
        }

        /** Whether the command accesses only its declared keys, so that it may run on any thread. */
        public boolean usesOnlyDeclaredKeys() {
            return onlyDeclaredKeys;
        }

        /** Whether the command uses only its declared keys, and has no flag for which the dispatcher treats it specially. */
        public boolean isSimple() {
            return simple;
        }

        /** The argument index of the only key; 0 if the command has no key, -1 if it may have several. */
        public int onlyKey() {
            return onlyKey;
        }

        /**
         * Adds the keys of a call to {@code into}, except those in nonexistent databases, which the handler rejects.
         */
        public void collectKeys(int databases, int db, byte[][] args, List<DbKey> into) {
            command.eachKey(db, args, (key, ofDb) -> {
                if (ofDb < databases) {
                    into.add(new DbKey(ofDb, key));
                }
            });
        }

        /** The elements that the command looks up in its only key, or null. */
        public @Nullable ElementSpec elements() {
            return elements;
        }

        @Override
        public String toString() {
            return command.name();
        }
    }

    /** A table of the declared commands. */
    public CommandTable(List<Command> commands) {
        List<Command> sorted = new ArrayList<>(commands);
        sorted.sort(Comparator.comparing(Command::name));
        Set<String> seen = new HashSet<>();
        Map<String, Entry> entries = new LinkedHashMap<>();
        for (Command command : sorted) {
            if (!seen.add(command.name())) {
                throw new IllegalArgumentException("command '" + command.name() + "' is declared twice");
            }
            Names subs = null;
            if (!command.subcommands().isEmpty()) {
                Map<String, Entry> subEntries = new LinkedHashMap<>();
                for (Command sub : command.subcommands()) {
                    Entry entry = new Entry(sub, all.size(), null);
                    all.add(entry);
                    subEntries.put(sub.name().substring(sub.name().indexOf('|') + 1), entry);
                }
                subs = new Names(subEntries);
            }
            Entry entry = new Entry(command, all.size(), subs);
            all.add(entry);
            entries.put(command.name(), entry);
        }
        top = List.copyOf(entries.values());
        names = new Names(entries);
    }

    private CommandTable(CommandTable of, Names names) {
        all.addAll(of.all);
        top = of.top;
        this.names = names;
    }

    /**
     * Returns a table with {@code rename-command} applied.
     *
     * @param renamed maps old names to new names; an empty new name disables the command
     */
    public CommandTable renamed(Map<String, String> renamed) {
        if (renamed.isEmpty()) {
            return this;
        }
        Map<String, Entry> byName = new LinkedHashMap<>();
        top.forEach(entry -> byName.put(entry.command().name(), entry));
        renamed.forEach((name, next) -> {
            Entry entry = byName.remove(name);
            if (entry == null) {
                throw new IllegalArgumentException("No such command in rename-command: " + name);
            }
            if (!next.isEmpty() && byName.put(next, entry) != null) {
                throw new IllegalArgumentException("Target command name already exists in rename-command: " + next);
            }
        });
        return new CommandTable(this, new Names(byName));
    }

    /**
     * Returns a table that also finds commands by the names that {@code rename-command} gives them. An original name keeps its
     * meaning, and commands that this table lacks are ignored.
     */
    public CommandTable withAliases(Map<String, String> renamed) {
        Map<String, Entry> byName = new LinkedHashMap<>();
        top.forEach(entry -> byName.put(entry.command().name(), entry));
        renamed.forEach((name, alias) -> {
            Entry entry = byName.get(name);
            if (entry != null && !alias.isEmpty()) {
                byName.putIfAbsent(alias, entry);
            }
        });
        return new CommandTable(this, new Names(byName));
    }

    /** Whether a command has more than one name. */
    public boolean hasAliases() {
        return names.count > top.size();
    }

    /** Commands and subcommands. */
    public List<Entry> all() {
        return Collections.unmodifiableList(all);
    }

    /** The top-level commands, without subcommands. */
    public List<Entry> commands() {
        return top;
    }

    /** The command or container of that name, or null. */
    public @Nullable Entry find(byte[] name) {
        return names.find(name);
    }

    /**
     * Finds the command for a request, or null if it is unknown. For a container, returns the subcommand if the request
     * names a known one, and otherwise the container itself (see {@link Entry#isContainer()}).
     */
    public @Nullable Entry find(byte[][] args) {
        Entry entry = names.find(args[0]);
        if (entry == null || entry.subcommands == null || args.length < 2) {
            return entry;
        }
        Entry sub = entry.subcommands.find(args[1]);
        return sub == null ? entry : sub;
    }

    /** The command of that name, or the subcommand {@code container|name}; or null. */
    public @Nullable Entry named(byte[] name) {
        int bar = new String(name, StandardCharsets.ISO_8859_1).indexOf('|');
        if (bar < 0) {
            return names.find(name);
        }
        Entry entry = find(new byte[][] {Arrays.copyOf(name, bar), Arrays.copyOfRange(name, bar + 1, name.length)});
        return entry == null || entry.isContainer() ? null : entry;
    }

    /** An open-addressing hash table with case-insensitive keys. */
    private static final class Names {
        private final int count;
        private final byte[][] keys;
        private final @Nullable Entry[] slots;

        Names(Map<String, Entry> entries) {
            count = entries.size();
            slots = new Entry[Integer.highestOneBit(Math.max(entries.size(), 2)) * 4];
            keys = new byte[slots.length][];
            entries.forEach((name, entry) -> {
                byte[] key = name.getBytes(StandardCharsets.UTF_8);
                int at = hash(key) & slots.length - 1;
                while (slots[at] != null) {
                    at = at + 1 & slots.length - 1;
                }
                slots[at] = entry;
                keys[at] = key;
            });
        }

        @Nullable
        Entry find(byte[] name) {
            for (int at = hash(name) & slots.length - 1; ; at = at + 1 & slots.length - 1) {
                Entry entry = slots[at];
                if (entry == null || matches(keys[at], name)) {
                    return entry;
                }
            }
        }

        private static int hash(byte[] name) {
            int hash = name.length;
            for (byte b : name) {
                hash = hash * 31 + (b | 0x20);
            }
            return hash ^ hash >>> 15;
        }

        private static boolean matches(byte[] lower, byte[] name) {
            if (lower.length != name.length) {
                return false;
            }
            for (int i = 0; i < lower.length; i++) {
                int c = name[i];
                if (lower[i] != (c >= 'A' && c <= 'Z' ? c + 32 : c)) {
                    return false;
                }
            }
            return true;
        }
    }
}
