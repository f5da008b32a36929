package io.cairn.server.acl;

import io.cairn.server.command.CommandTable;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What rules have made of a user.
 *
 * <p><i>Immutable.</i>
 *
 * @param isOn whether anybody may log in as it
 * @param isOpen whether any password will do
 * @param payload what was said of RESTORE's payloads, which are always checked here: a rule, or empty
 * @param hashes of its passwords
 * @param root what it may do; {@code more} are further selectors, of which one must allow what the root does not
 */
public record User(
        boolean isOn, boolean isOpen, String payload, List<String> hashes, Selector root, List<Selector> more)
        implements Rights {
    /** The default of {@code payload}. It is only displayed: RESTORE validates every payload. */
    static final String SANITIZE_PAYLOAD = "sanitize-payload";

    /** The rules of a selector, those of a kind in one text of bytes. */
    public record Rules(String commands, String keys, String channels) {
        private static Rules of(Selector selector) {
            return new Rules(selector.commands().toString(), selector.keyRules(), selector.channelRules());
        }
    }

    /** Whether it may do everything. */
    boolean isEverything() {
        return root.isEverything();
    }

    /** Whether one can log in with the password; takes as long for each, so that nobody learns how much of a guess was right. */
    boolean takes(byte[] password) {
        byte[] given = PasswordHash.of(password).getBytes(StandardCharsets.US_ASCII);
        boolean isKnown = isOpen;
        for (String hash : hashes) {
            isKnown |= MessageDigest.isEqual(given, hash.getBytes(StandardCharsets.US_ASCII));
        }
        return isOn && isKnown;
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

    /** Whether it may be subscribed to a channel, or to a pattern of channels. */
    boolean mayHear(byte[] channel, boolean isPattern) {
        return root.mayHear(channel, isPattern)
                || more.stream().anyMatch(selector -> selector.mayHear(channel, isPattern));
    }

    /** Its state and how payloads are treated, each a rule of its own. */
    public List<String> flags() {
        List<String> flags = new ArrayList<>(List.of(isOn ? "on" : "off"));
        if (isOpen) {
            flags.add("nopass");
        }
        flags.add(payload);
        return flags;
    }

    /** What it may do: the root first, then further selectors. */
    public List<Rules> rules() {
        List<Rules> rules = new ArrayList<>(List.of(Rules.of(root)));
        more.forEach(selector -> rules.add(Rules.of(selector)));
        return rules;
    }

    /** The rules that make it, in one line. */
    @Override
    public String toString() {
        List<String> rules = new ArrayList<>(flags());
        hashes.forEach(hash -> rules.add("#" + hash));
        rules.add(root.toString());
        more.forEach(selector -> rules.add("(" + selector + ")"));
        return String.join(" ", rules);
    }
}
