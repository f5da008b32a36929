package io.cairn.server.command.admin;

import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The arguments of a command in the shape of COMMAND DOCS, from the text of its declaration:
 *
 * <pre>
 *   list    argument ...                        separated by blanks
 *   argument
 *           name:type                           without a type: a string, or what the name says if it is a type's
 *           name(argument | argument)           one of them
 *           name{list}                          several that belong together
 *           TOKEN                               a word that stands as it is; its name is the same in lower case
 *           TOKEN=argument                      a word before an argument; TOKEN=name:pure-token a word of another name
 *           argument@since  argument!since      the version that brought it; the one that gave it up
 *           argument...     TOKEN...=argument   may be repeated; the word before it with it
 *           [argument]                          may be left out
 *           argument#n                          the number of its key specification, if that is not the next one
 * </pre>
 *
 * <p>So SET is {@code key value [condition(NX | XX)] [GET@6.2.0] [expiration(EX=seconds:integer | KEEPTTL)]}.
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
     * The arguments that a text declares.
     *
     * @throws IllegalArgumentException if it declares none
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
            while (peek() == ' ' || close == ')' && peek() == '|') {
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
        add(pairs, "name", Reply.bulk(name));
        add(pairs, "type", Reply.bulk(type));
        if (take("#")) {
            add(pairs, "key_spec_index", Reply.integer(Integer.parseInt(name())));
        } else if (type.equals(KEY)) {
            add(pairs, "key_spec_index", Reply.integer(keys++));
        }
        if (hasToken) {
            add(pairs, "token", Reply.bulk(token));
        }
        Reply within = take("(") ? closed(')') : take("{") ? closed('}') : null;
        if (take("@")) {
            add(pairs, "since", Reply.bulk(name()));
        }
        if (take("!")) {
            add(pairs, "deprecated_since", Reply.bulk(name()));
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
            add(pairs, "flags", new Reply.Members(flags));
        }
        if (within != null) {
            add(pairs, "arguments", within);
        }
        return new Reply.Pairs(pairs);
    }

    private static String typeOf(String name) {
        return TYPES.contains(name) ? name : "string";
    }

    private static void add(List<Reply> pairs, String name, Reply value) {
        pairs.add(Reply.bulk(name));
        pairs.add(value);
    }

    private Reply closed(char close) {
        Reply arguments = list(close);
        at++;
        return arguments;
    }

    /** What stands up to the next sign; XADD has a word that is one. */
    private String name() {
        int from = at;
        while (at < text.length()
                && (" |()[]{}=#@!".indexOf(text.charAt(at)) < 0 || at == from && peek() == '=')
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
        return new IllegalArgumentException("'" + text + "' declares no arguments from character " + at + " on");
    }
}
