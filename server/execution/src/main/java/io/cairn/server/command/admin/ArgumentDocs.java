package io.cairn.server.command.admin;

import static io.cairn.server.command.Reply.addField;

import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Parses the argument syntax in a command definition into the reply format of COMMAND DOCS:
 *
 * <pre>
 *   list    argument ...                        separated by spaces
 *   argument
 *           name:type                           the default type is string, or the name if that is a type
 *           name(argument | argument)           one of several alternatives
 *           name{list}                          a block of arguments
 *           TOKEN                               a literal token, named like the token in lowercase
 *           TOKEN=argument                      a token before an argument; TOKEN=name:pure-token renames a token
 *           argument@since  argument!since      the version that added it; the version that deprecated it
 *           argument...     TOKEN...=argument   repeatable; repeatable together with its token
 *           [argument]                          optional
 *           argument#n                          index of its key specification, if that is not the next one
 * </pre>
 *
 * <p>For example, SET is {@code key value [condition(NX | XX)] [GET@6.2.0] [expiration(EX=seconds:integer | KEEPTTL)]}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ArgumentDocs {
    private static final String TOKEN = "pure-token";
    private static final String KEY = "key";
    private static final Set<String> TYPES = Set.of("string", "integer", "double", KEY, "pattern", "unix-time", TOKEN);

    private final String text;
    private int at;
    private int keys;

    private ArgumentDocs(String text) {
        this.text = text;
    }

    /**
     * Parses an argument list.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    static Reply of(String text) {
        ArgumentDocs docs = new ArgumentDocs(text);
        Reply arguments = docs.list('\0');
        if (docs.at < text.length()) {
            throw docs.wrong();
        }
        return arguments;
    }

    /** Arguments up to the closing character. */
    private Reply list(char close) {
        List<Reply> arguments = new ArrayList<>();
        while (peek() != close) {
            arguments.add(argument());
            while (peek() == ' ' || (close == ')' && peek() == '|')) {
                at++;
            }
        }
        return Reply.array(arguments);
    }

    private Reply argument() {
        boolean optional = take("[");
        String word = name();
        String token = "";
        boolean tokenRepeats = take("...=");
        boolean hasToken = tokenRepeats || take("=");
        if (hasToken) {
            token = word.equals("\"\"") ? "" : word;
            word = name();
        } else if (!word.equals(word.toLowerCase(Locale.ROOT))) {
            hasToken = true;
            token = word;
            word = word.toLowerCase(Locale.ROOT) + ":" + TOKEN;
        }
        int colon = word.lastIndexOf(':');
        boolean typed = colon > 0 && TYPES.contains(word.substring(colon + 1));
        String name = typed ? word.substring(0, colon) : word;
        String type =
                peek() == '(' ? "oneof" : peek() == '{' ? "block" : typed ? word.substring(colon + 1) : typeOf(name);
        List<Reply> pairs = new ArrayList<>();
        addField(pairs, "name", Reply.bulk(name));
        addField(pairs, "type", Reply.bulk(type));
        if (take("#")) {
            addField(pairs, "key_spec_index", Reply.integer(Integer.parseInt(name())));
        } else if (type.equals(KEY)) {
            addField(pairs, "key_spec_index", Reply.integer(keys++));
        }
        if (hasToken) {
            addField(pairs, "token", Reply.bulk(token));
        }
        Reply within = take("(") ? closed(')') : take("{") ? closed('}') : null;
        if (take("@")) {
            addField(pairs, "since", Reply.bulk(name()));
        }
        if (take("!")) {
            addField(pairs, "deprecated_since", Reply.bulk(name()));
        }
        List<Reply> flags = new ArrayList<>();
        boolean repeats = take("...");
        if (optional) {
            flags.add(Reply.simple("optional"));
            if (!take("]")) {
                throw wrong();
            }
        }
        if (repeats) {
            flags.add(Reply.simple("multiple"));
        }
        if (tokenRepeats) {
            flags.add(Reply.simple("multiple_token"));
        }
        if (!flags.isEmpty()) {
            addField(pairs, "flags", new Reply.Members(flags));
        }
        if (within != null) {
            addField(pairs, "arguments", within);
        }
        return new Reply.Pairs(pairs);
    }

    private static String typeOf(String name) {
        return TYPES.contains(name) ? name : "string";
    }

    private Reply closed(char close) {
        Reply arguments = list(close);
        at++;
        return arguments;
    }

    /** Reads up to the next delimiter. A leading equals sign is part of the name, because XADD has such a token. */
    private String name() {
        int from = at;
        while (at < text.length()
                && (" |()[]{}=#@!".indexOf(text.charAt(at)) < 0 || (at == from && peek() == '='))
                && !text.startsWith("...", at)) {
            at++;
        }
        if (at == from) {
            throw wrong();
        }
        return text.substring(from, at);
    }

    private char peek() {
        return at < text.length() ? text.charAt(at) : '\0';
    }

    private boolean take(String sign) {
        boolean isNext = text.startsWith(sign, at);
        at += isNext ? sign.length() : 0;
        return isNext;
    }

    private IllegalArgumentException wrong() {
        return new IllegalArgumentException("'" + text + "' has invalid argument syntax from character " + at + " on");
    }
}
