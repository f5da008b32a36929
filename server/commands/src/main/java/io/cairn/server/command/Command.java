package io.cairn.server.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of a command: arity check, key locking, COMMAND and the generated pages derive from it. {@link CommandText} has what
 * only people read.
 *
 * <p>{@code logged} are the forms in which a command that changed something is logged and replicated; none for commands that
 * change no key.
 *
 * <p>{@code otherKeys} are keys of a call that {@code keys} does not tell; it works on none but these, unless a flag says so.
 *
 * <p>{@code keyUse} is what a call does to its key, where {@code keys} tells only what it may do.
 *
 * <p>{@code mayWrite} says it of a call, where {@link Flag#MAY_REPLICATE} does not hold for all.
 *
 * <p>{@code elements} are those of its only key that it looks up, if it does so.
 *
 * <p>{@code channels} are the arguments that name channels for which a right is needed.
 *
 * <p>{@code secrets} are the arguments that nobody else may be shown.
 *
 * <p>Arity counts the name; negative means at least. Names are lower case. A container (CLIENT, CONFIG) has subcommands
 * and no handler; a subcommand's full name is {@code client|list}, its arity counts both words.
 *
 * <p><i>Immutable.</i>
 */
public record Command(
        String name,
        int arity,
        Set<Flag> flags,
        Set<String> categories,
        List<KeySpec> keys,
        @Nullable OtherKeys otherKeys,
        @Nullable KeyUse keyUse,
        @Nullable MayWrite mayWrite,
        @Nullable ElementSpec elements,
        Channels channels,
        String group,
        List<String> logged,
        Secrets secrets,
        @Nullable Handler handler,
        List<Command> subcommands) {
    /** One of the forms of {@link #logged}: the call itself. */
    public static final String AS_CALLED = "as it was called";

    /** Starts the declaration of a command. */
    public static Builder of(String name, int arity, Handler handler) {
        return new Builder(name, arity, handler);
    }

    /** Starts the declaration of a container that is a command too. */
    public static Builder container(String name, int arity, Handler handler) {
        return new Builder(name, arity, handler);
    }

    /** Starts the declaration of a container of subcommands, whose names are given without the container's. */
    public static Builder container(String name) {
        return new Builder(name, -2, null);
    }

    /** Whether it has the flag. */
    public boolean is(Flag flag) {
        return flags.contains(flag);
    }

    /** Whether nobody can tell the keys of a call before it runs. */
    public boolean isExclusive(byte[][] args) {
        return is(Flag.EXCLUSIVE) || otherKeys != null && !otherKeys.collect(0, args, (key, db) -> {});
    }

    /** Hands each key that a call works on to {@code each}, with its database; {@code db} is the one selected. */
    public void eachKey(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        for (int index : KeySpec.keys(keys, args)) {
            each.accept(args[index], db);
        }
        if (otherKeys != null) {
            otherKeys.collect(db, args, each);
        }
    }

    /** Whether {@code count} arguments (name included) are allowed. */
    public boolean accepts(int count) {
        return arity >= 0 ? count == arity : count >= -arity;
    }

    /** Collects a declaration. */
    public static final class Builder {
        private final String name;
        private final int arity;
        private final @Nullable Handler handler;
        private final Set<Flag> flags = EnumSet.noneOf(Flag.class);
        private final List<KeySpec> keys = new ArrayList<>();
        private @Nullable OtherKeys otherKeys;
        private @Nullable KeyUse keyUse;
        private @Nullable MayWrite mayWrite;
        private @Nullable ElementSpec elements;
        private Channels channels = Channels.NONE;
        private final List<String> extraCategories = new ArrayList<>();
        private final List<Builder> subcommands = new ArrayList<>();
        private final List<String> logged = new ArrayList<>();
        private Secrets secrets = Secrets.NONE;
        private String group = "generic";

        private Builder(String name, int arity, @Nullable Handler handler) {
            this.name = name;
            this.arity = arity;
            this.handler = handler;
        }

        /** Adds flags. Their ACL categories (write, read, fast or slow, admin, dangerous, ...) follow. */
        public Builder flags(Flag... more) {
            Collections.addAll(flags, more);
            return this;
        }

        /** Adds where keys are. */
        public Builder keys(KeySpec... more) {
            Collections.addAll(keys, more);
            return this;
        }

        /** Adds keys that {@link #keys} cannot tell. */
        public Builder otherKeys(OtherKeys more) {
            otherKeys = more;
            return this;
        }

        /** Says what a call does to its key. */
        public Builder keyUse(KeyUse use) {
            keyUse = use;
            return this;
        }

        /** Says which calls may write. */
        public Builder mayWrite(MayWrite calls) {
            mayWrite = calls;
            return this;
        }

        /** Says which elements of its only key it looks up. */
        public Builder elements(ElementSpec named) {
            elements = named;
            return this;
        }

        /** Says which arguments name channels that a right is needed for. */
        public Builder channels(Channels named) {
            channels = named;
            return this;
        }

        /**
         * Says in which forms it is logged if that is not, or not only, {@link Command#AS_CALLED}: each a command in capitals,
         * then its arguments.
         */
        public Builder logs(String... forms) {
            Collections.addAll(logged, forms);
            return this;
        }

        /** Says which arguments are secret. */
        public Builder secrets(Secrets hidden) {
            secrets = hidden;
            return this;
        }

        /** Adds ACL categories that follow neither from flags nor from the group, without the {@code @}. */
        public Builder categories(String... more) {
            Collections.addAll(extraCategories, more);
            return this;
        }

        /** Group as in COMMAND DOCS: string, hash, list, set, sorted-set, geo, stream, generic, connection, server, transactions. */
        public Builder group(String name) {
            this.group = name;
            return this;
        }

        /** Adds a subcommand. */
        public Builder sub(Builder subcommand) {
            subcommands.add(subcommand);
            return this;
        }

        /** The declaration. */
        public Command build() {
            return build(null);
        }

        private Command build(@Nullable String container) {
            String fullName = container == null ? name : container + "|" + name;
            List<Command> subs = new ArrayList<>();
            for (Builder sub : subcommands) {
                if (sub.group.equals("generic")) {
                    sub.group = group;
                }
                subs.add(sub.build(fullName));
            }
            return new Command(
                    fullName.toLowerCase(Locale.ROOT),
                    arity,
                    Collections.unmodifiableSet(flags),
                    Categories.of(flags, handler == null ? "" : group, extraCategories),
                    List.copyOf(keys),
                    otherKeys,
                    keyUse,
                    mayWrite,
                    elements,
                    channels,
                    group,
                    logged.isEmpty() && flags.contains(Flag.WRITE) ? List.of(AS_CALLED) : List.copyOf(logged),
                    secrets,
                    handler,
                    List.copyOf(subs));
        }
    }
}
