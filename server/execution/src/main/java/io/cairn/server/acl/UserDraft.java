package io.cairn.server.acl;

import io.cairn.server.command.Secrets;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * A mutable user definition to which rules are applied in order.
 *
 * <pre>
 *   rule      := 'on' | 'off' | 'reset' | password | payload | selector | selecting
 *   password  := 'nopass' | 'resetpass' | '>' text | '&lt;' text | '#' hash | '!' hash
 *   payload   := 'sanitize-payload' | 'skip-sanitize-payload'
 *   selector  := '(' selecting* ')' | 'clearselectors'
 *   selecting := keys, channels and commands, see {@link Selector} and {@link CommandRules}
 * </pre>
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class UserDraft {
    private static final String WORDS = " ";

    private final KnownCommands known;
    private final boolean allChannels;
    private final Set<String> hashes;
    private final List<Selector> more;
    private boolean isOn;
    private boolean isOpen;
    private String payload;
    private Selector root;

    private UserDraft(KnownCommands known, boolean allChannels, User from) {
        this.known = known;
        this.allChannels = allChannels;
        this.hashes = new LinkedHashSet<>(from.hashes());
        this.more = new ArrayList<>(from.more());
        this.isOn = from.isOn();
        this.isOpen = from.isOpen();
        this.payload = from.payload();
        this.root = from.root();
    }

    /** Starts from an existing user. New selectors allow all channels if {@code allChannels} is set. */
    static UserDraft of(User user, boolean allChannels) {
        return new UserDraft(user.root().commands().known(), allChannels, user);
    }

    /** Starts from a user without permissions. */
    static UserDraft of(KnownCommands known, boolean allChannels) {
        Selector nothing = Selector.empty(known, allChannels);
        return new UserDraft(
                known, allChannels, new User(false, false, User.SANITIZE_PAYLOAD, List.of(), nothing, List.of()));
    }

    User user() {
        return new User(isOn, isOpen, payload, List.copyOf(hashes), root, List.copyOf(more));
    }

    /**
     * Applies a rule.
     *
     * @throws AclException if the rule is invalid
     */
    void apply(String rule) {
        switch (rule.toLowerCase(Locale.ROOT)) {
            case "" -> {}
            case "on" -> isOn = true;
            case "off" -> isOn = false;
            case "nopass", "resetpass" -> {
                hashes.clear();
                isOpen = rule.equalsIgnoreCase("nopass");
            }
            case "sanitize-payload", "skip-sanitize-payload" -> payload = rule.toLowerCase(Locale.ROOT);
            case "clearselectors" -> more.clear();
            case "reset" -> {
                hashes.clear();
                more.clear();
                isOn = false;
                isOpen = false;
                payload = User.SANITIZE_PAYLOAD;
                root = Selector.empty(known, allChannels);
            }
            default -> other(rule);
        }
    }

    /**
     * Applies rules up to the first invalid one.
     *
     * @throws AclException with a message that starts with {@code error} and names the rule as formatted by
     *     {@code shown}
     */
    void apply(List<String> words, String error, UnaryOperator<String> shown) {
        for (String rule : rules(words)) {
            try {
                apply(rule);
            } catch (AclException e) {
                throw new AclException(error + " '" + shown.apply(rule) + "': " + e.reason());
            }
        }
    }

    /** Decodes a rule as UTF-8 for display. */
    static String text(String word) {
        return new String(word.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /**
     * Formats a rule for the server log, redacting passwords and anything that may be a password without its prefix.
     */
    static String withoutPassword(String word) {
        return !word.isEmpty() && "+-~%&(".indexOf(word.charAt(0)) >= 0 ? text(word) : Secrets.REDACTED;
    }

    /**
     * Decodes a user name.
     *
     * @throws AclException if the name is invalid
     */
    static String name(byte[] bytes) {
        String name = new String(bytes, StandardCharsets.UTF_8);
        if (name.chars().anyMatch(c -> c == 0 || c == '\uFFFD' || Character.isWhitespace(c))) {
            throw new AclException("Usernames can't contain spaces or null characters");
        }
        return name;
    }

    private void other(String rule) {
        String rest = rule.substring(1);
        switch (rule.charAt(0)) {
            case '>' -> add(PasswordHash.of(rest));
            case '#' -> add(PasswordHash.checked(rest));
            case '<' -> remove(PasswordHash.of(rest));
            case '!' -> remove(PasswordHash.checked(rest));
            case '(' -> more.add(selector(rule));
            default -> root = root.with(rule);
        }
    }

    private Selector selector(String rule) {
        if (!rule.endsWith(")")) {
            throw AclException.syntax();
        }
        Selector selector = Selector.empty(known, allChannels);
        for (String word : rule.substring(1, rule.length() - 1).split(WORDS)) {
            selector = word.isEmpty() ? selector : selector.with(word);
        }
        return selector;
    }

    private void add(String hash) {
        hashes.add(hash);
        isOpen = false;
    }

    private void remove(String hash) {
        if (!hashes.remove(hash)) {
            throw new AclException("The password you are trying to remove from the user does not exist");
        }
    }

    /**
     * Joins the arguments of each parenthesized selector into one rule.
     *
     * @throws AclException if a parenthesis is not closed
     */
    private static List<String> rules(List<String> words) {
        List<String> rules = new ArrayList<>();
        StringBuilder selector = new StringBuilder();
        String begin = "";
        for (String word : words) {
            if (selector.isEmpty() && !word.startsWith("(")) {
                rules.add(word);
                continue;
            }
            begin = selector.isEmpty() ? word : begin;
            selector.append(selector.isEmpty() ? "" : WORDS).append(word);
            if (word.endsWith(")")) {
                rules.add(selector.toString());
                selector.setLength(0);
            }
        }
        if (!selector.isEmpty()) {
            throw new AclException("Unmatched parenthesis in acl selector starting at '" + begin + "'.");
        }
        return rules;
    }
}
