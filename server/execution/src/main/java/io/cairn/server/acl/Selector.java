package io.cairn.server.acl;

import io.cairn.server.command.Channels;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A set of commands with the keys and channels that they may access. A call is allowed if one selector allows all of
 * it.
 *
 * <p><i>Immutable.</i>
 *
 * @param allKeys whether all keys are allowed regardless of {@code keys}; likewise {@code allChannels}
 */
record Selector(
        CommandRules commands,
        boolean allKeys,
        List<NamePattern> keys,
        boolean allChannels,
        List<NamePattern> channels) {
    private static final String USELESS =
            " flag) is not valid and does not have any effect. Try '%s' to start with an empty list of %s";

    /** Returns a selector that allows no commands and no keys, and optionally all channels. */
    static Selector empty(KnownCommands known, boolean allChannels) {
        return new Selector(CommandRules.of(known, false), false, List.of(), allChannels, List.of());
    }

    /** Returns a selector that allows everything. */
    static Selector full(KnownCommands known) {
        return new Selector(CommandRules.of(known, true), true, List.of(), true, List.of());
    }

    boolean isEverything() {
        return allKeys && allChannels && commands.isEverything();
    }

    // ---- permission checks

    @Nullable
    Denial denies(CommandTable.Entry entry, byte[][] args) {
        if (!commands.allows(entry, args)) {
            return new Denial(Denial.Reason.COMMAND, entry.command().name().getBytes(StandardCharsets.UTF_8), 0);
        }
        if ((entry.is(Flag.WRITES_ALL_KEYS) && !allowsAllKeys(KnownCommands.WRITES))
                || (entry.is(Flag.READS_ALL_KEYS) && !allowsAllKeys(KnownCommands.READS))) {
            return Denial.ofAllKeys();
        }
        int key = allKeys ? 0 : commands.known().firstDenied(entry, args, this::mayUse);
        if (key > 0) {
            return new Denial(Denial.Reason.KEY, args[key], key);
        }
        int channel = allChannels || entry.command().channels() == Channels.NONE ? 0 : firstDeniedChannel(entry, args);
        return channel == 0 ? null : new Denial(Denial.Reason.CHANNEL, args[channel], channel);
    }

    private boolean mayUse(byte[] key, int use) {
        for (int i = 0; i < keys.size(); i++) {
            if (keys.get(i).allows(key, use)) {
                return true;
            }
        }
        return false;
    }

    private int firstDeniedChannel(CommandTable.Entry entry, byte[][] args) {
        Channels named = entry.command().channels();
        int end = named == Channels.FIRST ? 2 : args.length;
        for (int i = 1; i < end; i++) {
            if (!maySubscribe(args[i], named == Channels.PATTERNS)) {
                return i;
            }
        }
        return 0;
    }

    /** Whether a channel is allowed. A channel pattern must literally equal one of the allowed patterns. */
    boolean maySubscribe(byte[] channel, boolean isPattern) {
        if (allChannels) {
            return true;
        }
        return isPattern
                ? has(channels, new String(channel, StandardCharsets.ISO_8859_1))
                : channels.stream().anyMatch(pattern -> pattern.matches(channel));
    }

    private static boolean has(List<NamePattern> patterns, String text) {
        return patterns.stream().anyMatch(pattern -> pattern.text().equals(text));
    }

    /** Whether the selector allows the call and read access to all keys. */
    boolean readsAllKeys(String command, byte[][] args) {
        return allowsCall(command, args) && allowsAllKeys(KnownCommands.READS);
    }

    private boolean allowsAllKeys(int use) {
        return allKeys || keys.stream().anyMatch(pattern -> pattern.allowsAll(use));
    }

    boolean allowsCall(String command, byte[][] args) {
        CommandTable.Entry entry = commands.known().find(command);
        return entry != null && denies(entry, args) == null;
    }

    boolean mayRead(byte[] key) {
        return allKeys || mayUse(key, KnownCommands.READS);
    }

    /** Whether the selector allows the call and access to every key with a prefix. A renamed command needs only the latter. */
    boolean accessesPrefix(byte[][] args, byte[] prefix, boolean writes) {
        CommandTable.Entry entry =
                commands.known().find(new String(args[0], StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT));
        int use = KnownCommands.READS | (writes ? KnownCommands.WRITES : 0);
        return (entry == null || denies(entry, args) == null) && allowsPrefix(prefix, use);
    }

    boolean allowsPrefix(byte[] prefix, int use) {
        return allKeys || keys.stream().anyMatch(pattern -> pattern.allowsPrefix(prefix, use));
    }

    /** Whether the selector has any permission for a key, as commands such as EXISTS require. */
    boolean knowsKey(byte[] key) {
        return allKeys || mayUse(key, 0);
    }

    // ---- applying rules

    /** Returns a copy with the rule applied. */
    Selector with(String rule) {
        return switch (rule.toLowerCase(Locale.ROOT)) {
            case "allkeys", "~*" -> new Selector(commands, true, List.of(), allChannels, channels);
            case "resetkeys" -> new Selector(commands, false, List.of(), allChannels, channels);
            case "allchannels", "&*" -> new Selector(commands, allKeys, keys, true, List.of());
            case "resetchannels" -> new Selector(commands, allKeys, keys, false, List.of());
            case "alldbs" -> this;
            case "allcommands" -> with(commands.with("+@all"));
            case "nocommands" -> with(commands.with("-@all"));
            default -> withOther(rule);
        };
    }

    private Selector with(CommandRules next) {
        return new Selector(next, allKeys, keys, allChannels, channels);
    }

    private Selector withOther(String rule) {
        if (rule.isEmpty()) {
            throw AclException.syntax();
        }
        if (rule.startsWith("db=")) { // a Valkey 9.1 rule
            throw new AclException(
                    "Database permissions are not supported: +select|0 -move -copy -@dangerous allows only db 0");
        }
        return switch (rule.charAt(0)) {
            case '+', '-' -> with(commands.with(rule));
            case '~', '%' -> withKeys(rule);
            case '&' -> withChannels(rule.substring(1));
            default -> throw AclException.syntax();
        };
    }

    private Selector withKeys(String rule) {
        if (allKeys) {
            throw new AclException("Adding a pattern after the * pattern (or the 'allkeys'"
                    + String.format(Locale.ROOT, USELESS, "resetkeys", "patterns"));
        }
        int tilde = rule.indexOf('~');
        int uses = tilde == 0 ? KnownCommands.READS | KnownCommands.WRITES : uses(rule, tilde);
        String pattern = tilde < 0 ? "" : NamePattern.checked(rule.substring(tilde + 1));
        List<NamePattern> next = new ArrayList<>(keys);
        next.replaceAll(old -> old.text().equals(pattern) ? old.and(uses) : old);
        if (!has(next, pattern)) {
            next.add(new NamePattern(pattern, uses));
        }
        return new Selector(commands, false, List.copyOf(next), allChannels, channels);
    }

    /** The permissions after the percent sign. Without a tilde they apply to the empty pattern. */
    private static int uses(String rule, int tilde) {
        return switch (rule.substring(1, tilde < 0 ? rule.length() : tilde).toUpperCase(Locale.ROOT)) {
            case "R" -> KnownCommands.READS;
            case "W" -> KnownCommands.WRITES;
            case "RW", "WR" -> KnownCommands.READS | KnownCommands.WRITES;
            default -> throw AclException.syntax();
        };
    }

    private Selector withChannels(String text) {
        if (allChannels) {
            throw new AclException("Adding a pattern after the * pattern (or the 'allchannels'"
                    + String.format(Locale.ROOT, USELESS, "resetchannels", "channels"));
        }
        String pattern = NamePattern.checked(text);
        List<NamePattern> next = new ArrayList<>(channels);
        if (!has(next, pattern)) {
            next.add(new NamePattern(pattern, 0));
        }
        return new Selector(commands, allKeys, keys, false, List.copyOf(next));
    }

    // ---- formatting

    String keyRules() {
        return allKeys
                ? "~*"
                : String.join(" ", keys.stream().map(NamePattern::toString).toList());
    }

    String channelRules() {
        return allChannels
                ? "&*"
                : String.join(
                        " ",
                        channels.stream().map(pattern -> "&" + pattern.text()).toList());
    }

    /** Formats the selector as one line of rules. */
    @Override
    public String toString() {
        List<String> rules = new ArrayList<>();
        if (allKeys || !keys.isEmpty()) {
            rules.add(keyRules());
        }
        if (!allChannels) {
            rules.add("resetchannels");
        }
        if (allChannels || !channels.isEmpty()) {
            rules.add(channelRules());
        }
        rules.add(commands.toString());
        return String.join(" ", rules);
    }
}
