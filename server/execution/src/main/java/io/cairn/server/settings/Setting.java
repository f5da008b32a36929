package io.cairn.server.settings;

import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The name of a directive or of an ACL user.
 *
 * <p><i>Immutable.</i>
 */
public record Setting(Kind kind, String name) implements Comparable<Setting> {
    private static final int MAX_NAMED = 10;

    /** What a name refers to. */
    public enum Kind {
        DIRECTIVE,
        USER;

        /** The name in files and replies. */
        public String code() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The directive of this name, which must not be an alias. */
    public static Setting directive(String name) {
        return new Setting(Kind.DIRECTIVE, name);
    }

    /** The user of this name. */
    public static Setting user(String name) {
        return new Setting(Kind.USER, name);
    }

    /** The first few names, in a form that is safe in INFO, errors and the log. */
    public static String names(Collection<Setting> settings) {
        return settings.stream()
                .limit(MAX_NAMED)
                .map(setting -> setting.name().replaceAll("[^\\w.@-]", "?"))
                .collect(Collectors.joining(" "));
    }

    /** Whether this names a user. */
    public boolean isUser() {
        return kind == Kind.USER;
    }

    @Override
    public int compareTo(Setting other) {
        return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
    }

    @Override
    public String toString() {
        return kind.code() + " " + name;
    }
}
