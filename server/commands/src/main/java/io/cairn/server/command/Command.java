package io.cairn.server.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of a command. The arity check, key locking, COMMAND and the generated documentation derive from it.
 * The descriptive text is in {@link CommandText}.
 *
 * <p>Names are in lower case. A container (CLIENT, CONFIG) has subcommands and no handler. The full name of a
 * subcommand is {@code client|list}, and its arity counts both words.
 *
 * <p><i>Immutable.</i>
 *
 * @param arity the number of arguments including the name; a negative value is a minimum
 * @param otherKeys the keys that {@code keys} cannot describe; a call uses no further keys unless a flag says so
 * @param keyUse how a given call accesses its key, if {@code keys} only lists the possibilities
 * @param mayWrite whether a given call writes, if {@link Flag#MAY_REPLICATE} does not apply to every call
 * @param headsOnly whether a given call needs the types, lengths or TTLs of its keys at most, and not their values
 * @param overwrites whether a given call replaces its key whatever that holds, and is logged as a plain SET
 * @param elements the elements that the command looks up in its only key, if any
 * @param channels the arguments that are channel names and need an ACL permission
 * @param logged the forms in which the command is logged and replicated; empty if it never changes a key
 * @param secrets the arguments that must be redacted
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
        Predicate<byte[][]> headsOnly,
        Predicate<byte[][]> overwrites,
        @Nullable ElementSpec elements,
        Channels channels,
        String group,
        List<String> logged,
        Secrets secrets,
        @Nullable Handler handler,
        List<Command> subcommands) {
    /** The form in {@link #logged} for a command that is logged verbatim. */
    public static final String AS_CALLED = "verbatim";

    /** Starts the declaration of a command. */
    public static Builder of(String name, int arity, Handler handler) {
        return new Builder(name, arity, handler);
    }

    /** Starts the declaration of a container that can also be called without a subcommand. */
    public static Builder container(String name, int arity, Handler handler) {
        return new Builder(name, arity, handler);
    }

    /** Starts the declaration of a container. Its subcommands are named without the container prefix. */
    public static Builder container(String name) {
        return new Builder(name, -2, null);
    }

    /** Whether it has the flag. */
    public boolean is(Flag flag) {
        return flags.contains(flag);
    }

    /** Whether the call must run exclusively because its keys are not known in advance. */
    public boolean isExclusive(byte[][] args) {
        return is(Flag.EXCLUSIVE) || (otherKeys != null && !otherKeys.collect(0, args, (key, db) -> {}));
    }

    /** Passes each key of a call and its database to {@code each}. {@code db} is the selected database. */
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

    /** Builds a declaration. */
    public static final class Builder {
        private final String name;
        private final int arity;
        private final @Nullable Handler handler;
        private final Set<Flag> flags = EnumSet.noneOf(Flag.class);
        private final List<KeySpec> keys = new ArrayList<>();
        private @Nullable OtherKeys otherKeys;
        private @Nullable KeyUse keyUse;
        private @Nullable MayWrite mayWrite;
        private Predicate<byte[][]> headsOnly = args -> false;
        private Predicate<byte[][]> overwrites = args -> false;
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

        /** Adds key specifications. */
        public Builder keys(KeySpec... more) {
            Collections.addAll(keys, more);
            return this;
        }

        /** Adds keys that {@link #keys} cannot describe. */
        public Builder otherKeys(OtherKeys more) {
            otherKeys = more;
            return this;
        }

        /** Declares how a given call accesses its key. */
        public Builder keyUse(KeyUse use) {
            keyUse = use;
            return this;
        }

        /** Declares which calls may write. */
        public Builder mayWrite(MayWrite calls) {
            mayWrite = calls;
            return this;
        }

        /** Declares that the command does not read the values of its keys, so that they are not loaded for it. */
        public Builder headsOnly() {
            return headsOnly(args -> true);
        }

        /** Declares the same for some calls. */
        public Builder headsOnly(Predicate<byte[][]> calls) {
            headsOnly = calls;
            return this;
        }

        /** Declares the calls that can use the head table. This only saves loading their keys. */
        public Builder overwrites(Predicate<byte[][]> calls) {
            overwrites = calls;
            return this;
        }

        /** Declares which elements of its only key the command looks up. */
        public Builder elements(ElementSpec named) {
            elements = named;
            return this;
        }

        /** Declares which arguments are channel names that need an ACL permission. */
        public Builder channels(Channels named) {
            channels = named;
            return this;
        }

        /**
         * Declares the logged forms, if they are not just {@link Command#AS_CALLED}. Each form is a command name in
         * upper case followed by its arguments.
         */
        public Builder logs(String... forms) {
            Collections.addAll(logged, forms);
            return this;
        }

        /** Declares which arguments must be redacted. */
        public Builder secrets(Secrets hidden) {
            secrets = hidden;
            return this;
        }

        /** Adds ACL categories that neither the flags nor the group imply, without the {@code @}. */
        public Builder categories(String... more) {
            Collections.addAll(extraCategories, more);
            return this;
        }

        /**
         * Group as in COMMAND DOCS: string, hash, list, set, sorted-set, geo, stream, generic, connection, server,
         * transactions.
         */
        public Builder group(String name) {
            this.group = name;
            return this;
        }

        /** Adds a subcommand. */
        public Builder sub(Builder subcommand) {
            subcommands.add(subcommand);
            return this;
        }

        /** Builds the declaration. */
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
                    headsOnly,
                    overwrites,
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
