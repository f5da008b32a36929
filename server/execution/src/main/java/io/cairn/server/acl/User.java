package io.cairn.server.acl;

import io.cairn.server.command.CommandTable;
import io.cairn.server.command.VisibleKeys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The definition of an ACL user.
 *
 * <p><i>Immutable.</i>
 *
 * @param isOn whether the user is enabled
 * @param isOpen whether any password is accepted
 * @param payload the rule for sanitizing RESTORE payloads, which are always validated here
 * @param hashes the password hashes
 * @param root the root selector; a call that it denies must be allowed by one of the selectors in {@code more}
 */
public record User(
        boolean isOn, boolean isOpen, String payload, List<String> hashes, Selector root, List<Selector> more)
        implements Rights {
    /** The default of {@code payload}. It is only displayed: RESTORE validates every payload. */
    static final String SANITIZE_PAYLOAD = "sanitize-payload";

    /** The rules of a selector, as one byte string per kind. */
    public record Rules(String commands, String keys, String channels) {
        private static Rules of(Selector selector) {
            return new Rules(selector.commands().toString(), selector.keyRules(), selector.channelRules());
        }
    }

    /** Whether the user is unrestricted. */
    boolean isEverything() {
        return root.isEverything();
    }

    /** Whether the password authenticates the user. */
    boolean takes(byte[] password) {
        return (PasswordHash.isAmong(password, hashes) || isOpen) && isOn;
    }

    /** Whether the user may change users. */
    public boolean isAdministrator() {
        byte[][] call = Stream.of("acl", "setuser", "name")
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        return root.commands().isEverything() || runs("acl|setuser", call);
    }

    @Override
    public @Nullable Denial denies(CommandTable.Entry entry, byte[][] args) {
        Denial denial = root.denies(entry, args);
        for (int i = 0; denial != null && i < more.size(); i++) {
            Denial other = more.get(i).denies(entry, args);
            denial = other == null || other.isBehind(denial) ? other : denial;
        }
        return denial;
    }

    @Override
    public boolean readsAllKeys(String command, byte[][] args) {
        return root.readsAllKeys(command, args)
                || more.stream().anyMatch(selector -> selector.readsAllKeys(command, args));
    }

    @Override
    public @Nullable VisibleKeys readableKeys(String command, byte[][] args) {
        if (readsAllKeys(command, args)) {
            return null;
        }
        return patterns(selectorsAllowing(command, args), KnownCommands.READS);
    }

    private List<Selector> selectorsAllowing(String command, byte[][] args) {
        return Stream.concat(Stream.of(root), more.stream())
                .filter(selector -> selector.allowsCall(command, args))
                .toList();
    }

    private static VisibleKeys patterns(List<Selector> selectors, int use) {
        return new AllowedPatterns(selectors.stream()
                .flatMap(selector -> selector.keys().stream())
                .filter(pattern -> pattern.grants(use))
                .toList());
    }

    @Override
    public boolean readsKey(byte[] key) {
        return root.mayRead(key) || more.stream().anyMatch(selector -> selector.mayRead(key));
    }

    @Override
    public boolean accessesPrefix(byte[][] args, byte[] prefix, boolean writes) {
        return root.accessesPrefix(args, prefix, writes)
                || more.stream().anyMatch(selector -> selector.accessesPrefix(args, prefix, writes));
    }

    @Override
    public boolean runs(String command, byte[][] args) {
        CommandTable.Entry entry = root.commands().known().find(command);
        return entry != null && denies(entry, args) == null;
    }

    @Override
    public boolean knowsKey(byte[] key) {
        return root.knowsKey(key) || more.stream().anyMatch(selector -> selector.knowsKey(key));
    }

    @Override
    public boolean readsPrefix(byte[] prefix) {
        return root.allowsPrefix(prefix, KnownCommands.READS)
                || more.stream().anyMatch(selector -> selector.allowsPrefix(prefix, KnownCommands.READS));
    }

    @Override
    public @Nullable VisibleKeys writableKeys(String command, byte[][] args) {
        List<Selector> allowing = selectorsAllowing(command, args);
        return allowing.stream().anyMatch(Selector::allKeys) ? null : patterns(allowing, KnownCommands.WRITES);
    }

    /** Whether the user may subscribe to a channel or a channel pattern. */
    boolean maySubscribe(byte[] channel, boolean isPattern) {
        return root.maySubscribe(channel, isPattern)
                || more.stream().anyMatch(selector -> selector.maySubscribe(channel, isPattern));
    }

    /** The user's flags, each in the form of a rule. */
    public List<String> flags() {
        List<String> flags = new ArrayList<>(List.of(isOn ? "on" : "off"));
        if (isOpen) {
            flags.add("nopass");
        }
        flags.add(payload);
        return flags;
    }

    /** The rules of the root selector, followed by those of the other selectors. */
    public List<Rules> rules() {
        List<Rules> rules = new ArrayList<>(List.of(Rules.of(root)));
        more.forEach(selector -> rules.add(Rules.of(selector)));
        return rules;
    }

    /** The rules that define the user. Each selector in parentheses is one of them. */
    List<String> definition() {
        List<String> rules = new ArrayList<>(flags());
        hashes.forEach(hash -> rules.add("#" + hash));
        rules.addAll(List.of(root.toString().split(" ", -1)));
        more.forEach(selector -> rules.add("(" + selector + ")"));
        return rules;
    }

    /** Formats the user as one line of rules. */
    @Override
    public String toString() {
        return String.join(" ", definition());
    }
}
