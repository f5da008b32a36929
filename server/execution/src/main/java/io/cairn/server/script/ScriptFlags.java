package io.cairn.server.script;

import io.cairn.server.command.MayWrite;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The flags that a script declares. A script without a {@code #!lua} line is not {@code declared}, and is only checked
 * when it calls a command.
 *
 * <p><i>Immutable.</i>
 */
public record ScriptFlags(boolean declared, Set<Flag> flags) {
    /** A script flag, named as in scripts. */
    public enum Flag {
        NO_WRITES,
        ALLOW_OOM,
        ALLOW_STALE,
        NO_CLUSTER,
        ALLOW_CROSS_SLOT_KEYS;

        String wireName() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    static final ScriptFlags NONE = new ScriptFlags(false, Set.of());

    /** Copies the set of flags. */
    public ScriptFlags {
        flags = Set.copyOf(flags);
    }

    /** The flag of that name. */
    static Optional<Flag> named(String name) {
        return Stream.of(Flag.values())
                .filter(flag -> flag.wireName().equals(name))
                .findAny();
    }

    /** Whether the flag is set. */
    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    /** Whether the script writes, according to its flags. */
    MayWrite.Answer writes() {
        if (has(Flag.NO_WRITES)) {
            return MayWrite.Answer.NO;
        }
        return declared ? MayWrite.Answer.YES : MayWrite.Answer.PERHAPS;
    }

    /** The flags' names as FUNCTION LIST shows them. */
    Reply names() {
        List<Reply> names = new ArrayList<>();
        for (Flag flag : Flag.values()) {
            if (has(flag)) {
                names.add(Reply.simple(flag.wireName()));
            }
        }
        return new Reply.Members(names);
    }
}
