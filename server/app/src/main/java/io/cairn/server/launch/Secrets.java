package io.cairn.server.launch;

import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Keeps passwords out of process listings.
 *
 * <p>Any user can see the arguments of a process, but only its owner can see the environment. The launcher therefore
 * replaces secret options and their values with {@link #HIDDEN}, and puts them in {@link #VARIABLE}, each prefixed with
 * {@link #PREFIX}.
 *
 * <p><i>Immutable.</i>
 */
public final class Secrets {
    static final String VARIABLE = "CAIRN_SECRETS";
    static final String HIDDEN = "(hidden)";
    static final String PREFIX = "\n\u001F";

    private Secrets() {}

    /** The positions of the arguments to hide. */
    static BitSet among(List<String> args) {
        BitSet hidden = new BitSet();
        boolean hides = false;
        boolean isValue = false; // the argument after the name of a secret is its value, even if it starts with --
        for (int i = 0; i < args.size(); i++) {
            String word = args.get(i);
            if (isValue) {
                isValue = false;
            } else if (word.startsWith("--")) {
                String name = word.toLowerCase(Locale.ROOT).replace('=', ' ').split(" ", 2)[0];
                hides = name.contains("pass")
                        || name.endsWith("auth")
                        || name.endsWith("user")
                        || name.equals("--uri")
                        || name.equals("--archive-command")
                        || name.equals("--rename-command");
                isValue = hides && name.length() == word.length();
            } else if (word.startsWith("-a") || word.startsWith("-u")) { // the password and the URI of redis-cli
                hides = true;
                isValue = word.length() == 2;
            }
            hidden.set(i, hides || word.equals(HIDDEN) || word.matches("(?is)(redis|valkey)s?://.*@.*"));
        }
        return hidden;
    }

    /** Returns the arguments of this process as the launcher received them. Call it once, in {@code main}. */
    public static String[] restore(String[] shown) {
        return restore(shown, System.getenv(VARIABLE));
    }

    static String[] restore(String[] shown, @Nullable String secrets) {
        String[] args = shown.clone();
        String[] hidden = secrets == null ? new String[0] : secrets.split(PREFIX, -1);
        int next = 1; // element 0 is the empty text before the first prefix
        for (int i = 0; i < args.length && next < hidden.length; i++) {
            if (args[i].equals(HIDDEN)) {
                args[i] = hidden[next++];
            }
        }
        return args;
    }
}
