package io.cairn.server.acl;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigText;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.UserLine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of ACL users. {@code default} always exists, and unauthenticated clients act as that user if it needs no
 * password.
 *
 * <p>{@code requirepass} is the password of {@code default}. While it is set, a configuration line or ACL file that
 * leaves {@code default} without a password does not open the server. ACL SETUSER with {@code nopass} does, and also
 * clears {@code requirepass}; see {@link RequiredPasswords}.
 *
 * <p>{@link #begin} must load the configured users before clients authenticate.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Users implements AutoCloseable {
    /** Receives changes to accounts. */
    public interface Listener {
        /** Called when the account has changed. */
        void changed(Account account);

        /** Called when the account has been deleted; its clients have no permissions left. */
        void gone(Account account);
    }

    /** The name of the user that new clients start as. */
    public static final String DEFAULT = "default";

    private static final Logger LOG = LoggerFactory.getLogger(Users.class);

    private static final String BOTH =
            "Configuring Redis with users defined in redis.conf and at the same setting an ACL"
                    + " file path is invalid: define users either in the aclfile or with user directives";

    /** The heap up to which ACL SETUSER lets users grow. Users from files are loaded in any case. */
    private static final long MAX_BYTES = HeapLimit.USERS.bytes();

    private static final int USER_BYTES = 600;
    private static final int RULE_BYTES = 100;

    private final Configuration configuration;
    private final Supplier<CommandTable> table;
    private final Account first = Account.unlimited(DEFAULT);
    private final Map<String, Account> accounts = new ConcurrentSkipListMap<>();
    private final List<Listener> listeners = new ArrayList<>();
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.USERS);
    private final Object saving = new Object();
    private final Map<String, Long> bytesByName = new HashMap<>(); // guarded by this
    private long bytes; // sum of bytesByName; guarded by this
    private @Nullable KnownCommands commands;
    private final AtomicLong changes = new AtomicLong();
    private volatile @Nullable Parsed parsed;
    private volatile @Nullable ConfiguredUsers initial;
    private volatile Function<String, @Nullable String> refusal = name -> null;

    /**
     * Creates a registry with an unrestricted {@code default} user. {@code table} is a supplier because the command
     * table is built later.
     */
    public Users(Configuration configuration, Supplier<CommandTable> table) {
        this.configuration = configuration;
        this.table = table;
        accounts.put(DEFAULT, first);
    }

    /** Adds a listener; must be called before {@link #begin}. */
    public void follow(Listener listener) {
        listeners.add(listener);
    }

    /**
     * Creates the configured users.
     *
     * @throws ConfigException if a rule is invalid; the message names the rule and its location
     */
    public synchronized void begin() {
        commands = new KnownCommands(table.get());
        if (haveFile() && !configuration.userLines().isEmpty()) {
            throw new ConfigException(BOTH);
        }
        try {
            List<Object> input = input(configuration);
            Map<String, User> defined = read(configuration);
            initial = describe(defined, configuration);
            parsed = new Parsed(input, initial);
            replace(defined);
        } catch (AclException e) {
            throw new ConfigException(e.reason());
        }
        updateRequiredPasswords();
        configuration.users(this::configurationLines, this::password);
    }

    /** The users that {@link #begin} has created. */
    public ConfiguredUsers initial() {
        return Objects.requireNonNull(initial, "users accessed before begin()");
    }

    /**
     * Reads the users of this server's ACL file, or else of the configuration's lines, without applying them.
     *
     * @throws AclException if the ACL file has errors
     * @throws ConfigException if a line of the configuration has errors
     */
    public ConfiguredUsers configured(Configuration source) {
        List<Object> input = input(source);
        Parsed last = parsed;
        if (last != null && last.input().equals(input)) {
            return last.users();
        }
        ConfiguredUsers users = describe(read(source), source);
        if (input.equals(input(source))) { // otherwise the file has changed meanwhile
            parsed = new Parsed(input, users);
        }
        return users;
    }

    /** The last result of {@link #configured}. Every {@code cairn status} asks for it, and parsing many users is slow. */
    private record Parsed(List<Object> input, ConfiguredUsers users) {}

    /** Everything on which the configured users depend. */
    private List<Object> input(Configuration source) {
        return List.of(
                haveFile() ? AclFile.digest(file()) : source.userLines(),
                opensChannels(source),
                source.text(Directives.REQUIREPASS),
                source.text(Directives.REQUIREPASS_HASHES));
    }

    private Map<String, User> read(Configuration source) {
        if (haveFile()) {
            return AclFile.read(file(), known(), opensChannels(source));
        }
        Map<String, User> defined = new HashMap<>();
        Map<String, String> sources = new HashMap<>();
        source.userLines().forEach(line -> add(line, opensChannels(source), sources, defined));
        return defined;
    }

    private ConfiguredUsers describe(Map<String, User> defined, Configuration source) {
        Map<String, String> rules = new HashMap<>();
        defined.forEach((name, user) -> rules.put(name, user.toString()));
        User line = defined.get(DEFAULT);
        rules.put(
                DEFAULT,
                guarded(line == null ? everything(known()) : line, source).toString());
        return new ConfiguredUsers(
                Collections.unmodifiableMap(rules),
                line != null,
                guarded(everything(known()), source).toString());
    }

    /** Returns every error that {@link #begin} could stop at. Call it instead of {@link #begin}. */
    public synchronized List<String> errors() {
        commands = new KnownCommands(table.get());
        List<String> errors = new ArrayList<>();
        try {
            RequiredPasswords.of(configuration);
        } catch (ConfigException e) {
            errors.add(String.valueOf(e.getMessage()));
        }
        Map<String, String> sources = new HashMap<>();
        for (UserLine line : configuration.userLines()) {
            try {
                add(line, opensChannels(), sources, new HashMap<>());
            } catch (ConfigException e) {
                errors.add(String.valueOf(e.getMessage()));
            }
        }
        if (haveFile()) {
            if (!configuration.userLines().isEmpty()) {
                errors.add(BOTH);
            }
            errors.addAll(AclFile.errors(file(), known(), opensChannels()));
        }
        return errors;
    }

    private KnownCommands known() {
        return Objects.requireNonNull(commands, "users accessed before begin()");
    }

    private static User everything(KnownCommands known) {
        return new User(true, true, User.SANITIZE_PAYLOAD, List.of(), Selector.full(known), List.of());
    }

    private boolean opensChannels() {
        return opensChannels(configuration);
    }

    private static boolean opensChannels(Configuration source) {
        return source.text(Directives.PUBSUB_DEFAULT).equals("allchannels");
    }

    private Path file() {
        return configuration.path(Directives.ACLFILE);
    }

    /**
     * Parses the user of a configuration line. It replaces a definition from another file, because CONFIG REWRITE
     * writes all users after the includes. It also writes {@link QuotedRules#REMOVAL} there for a deleted user.
     */
    private void add(UserLine line, boolean opensChannels, Map<String, String> sources, Map<String, User> into) {
        try {
            String name = UserDraft.name(line.name().getBytes(StandardCharsets.ISO_8859_1));
            if (line.source().equals(sources.put(name, line.source()))) {
                throw new AclException("Duplicate user found. A user can only be defined once in config files");
            }
            if (!name.equals(DEFAULT)
                    && line.rules().equals(List.of(QuotedRules.REMOVAL))
                    && into.remove(name) != null) {
                return;
            }
            UserDraft draft = UserDraft.of(known(), opensChannels);
            if (name.equals(DEFAULT)) {
                draft.apply("reset");
            }
            draft.apply(line.rules(), "Error in rule", UserDraft::withoutPassword);
            into.put(name, draft.user());
        } catch (AclException e) {
            throw new ConfigException(
                    "user '" + UserDraft.text(line.name()) + "' in " + line.where() + ": " + e.reason());
        }
    }

    /** An estimate of the heap that a user takes. */
    private static long bytes(String name, User user) {
        String rules = user.toString();
        long count = rules.chars().filter(letter -> letter == ' ').count();
        return USER_BYTES + name.length() + 3L * rules.length() + RULE_BYTES * count;
    }

    private void become(String name, User user) {
        long userBytes = bytes(name, user);
        bytes += userBytes - Objects.requireNonNullElse(bytesByName.put(name, userBytes), 0L);
        heap.resize(bytes);
        Account account = accounts.get(name);
        if (account == null) {
            accounts.put(name, new Account(name, user));
        } else {
            account.become(user);
            listeners.forEach(listener -> listener.changed(account));
        }
        changes.incrementAndGet();
    }

    // ---- authentication

    /** The default user, which new clients start as. */
    public Account first() {
        return first;
    }

    /** Sets what supplies the {@link #refusal} of a user whose definition may be outdated. It must not block. */
    public void refuseWith(Function<String, @Nullable String> errors) {
        refusal = errors;
    }

    /** The error for a user that can neither log in nor run commands for the moment, otherwise null. */
    public @Nullable String refusal(String name) {
        return refusal.apply(name);
    }

    /** Returns the user with this name and password, or null if there is none or it may not log in. */
    public @Nullable Account login(byte[] name, byte[] password) {
        Account account = accounts.get(new String(name, StandardCharsets.UTF_8));
        return account != null && account.takes(password) && refusal(account.name()) == null ? account : null;
    }

    // ---- requirepass

    private synchronized void password(String value) {
        User changed = withPassword(value);
        configuration.note(Directives.REQUIREPASS, value);
        become(DEFAULT, changed);
        configuration.note(Directives.REQUIREPASS_HASHES, "");
    }

    /** The definition that {@code default} would have with this {@code requirepass}. */
    public String withRequirepass(String value) {
        return withPassword(value).toString();
    }

    private User withPassword(String value) {
        UserDraft draft = UserDraft.of(Objects.requireNonNull(first.user()), opensChannels());
        draft.apply("resetpass");
        draft.apply(value.isEmpty() ? "nopass" : rule(value));
        return draft.user();
    }

    private static String rule(String password) {
        return ">" + new String(password.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Adds the {@link RequiredPasswords} to a definition of {@code default} that has none. */
    private User guarded(User user, Configuration source) {
        List<String> hashes = RequiredPasswords.of(source);
        if (hashes == null || !user.isOpen()) {
            return user;
        }
        UserDraft draft = UserDraft.of(user, opensChannels());
        draft.apply("resetpass");
        hashes.forEach(hash -> draft.apply("#" + hash));
        return draft.user();
    }

    private void updateRequiredPasswords() {
        RequiredPasswords.follow(Objects.requireNonNull(first.user()), configuration);
    }

    // ---- ACL

    /** All users, ordered by name. */
    public Collection<Account> all() {
        return Collections.unmodifiableCollection(accounts.values());
    }

    /** A number that rises after each change of a user. */
    public long changes() {
        return changes.get();
    }

    /** The user of that name, or null. */
    public @Nullable Account find(String name) {
        return accounts.get(name);
    }

    /**
     * Creates or modifies a user, applying all rules or none.
     *
     * @throws AclException with the ACL SETUSER error, without its prefix
     */
    public synchronized void change(byte[] given, List<byte[]> rules) {
        String name = UserDraft.name(given);
        User changed = changed(name, rules);
        long growth = bytes(name, changed) - bytesByName.getOrDefault(name, 0L);
        if (growth >= RULE_BYTES
                && bytes + growth > MAX_BYTES) { // a change that adds no rule, such as "off", is not refused
            throw new AclException("ACL users may take at most " + MAX_BYTES + " bytes of the heap");
        }
        if (growth >= RULE_BYTES && !heap.tryResize(bytes + growth)) {
            throw new AclException(heap.storedLimitText());
        }
        become(name, changed);
        updateRequiredPasswords();
    }

    /** The definition that {@link #change} would give a user. */
    public String withRules(byte[] given, List<byte[]> rules) {
        return changed(UserDraft.name(given), rules).toString();
    }

    private User changed(String name, List<byte[]> rules) {
        Account account = accounts.get(name);
        User user = account == null ? null : account.user();
        UserDraft draft = user == null ? UserDraft.of(known(), opensChannels()) : UserDraft.of(user, opensChannels());
        List<String> words = rules.stream()
                .map(rule -> new String(rule, StandardCharsets.ISO_8859_1))
                .toList();
        draft.apply(words, "Error in ACL SETUSER modifier", UserDraft::text);
        return draft.user();
    }

    /**
     * Replaces a user with its definition on another node.
     *
     * @param rules the result of {@link User#toString}, or null to delete the user
     * @throws AclException if this node does not accept them; the user is then unchanged
     */
    public synchronized void define(String name, @Nullable String rules) {
        if (rules != null) {
            become(UserDraft.name(name.getBytes(StandardCharsets.UTF_8)), parse(rules));
            updateRequiredPasswords();
        } else if (name.equals(DEFAULT)) {
            throw new AclException("The 'default' user cannot be removed");
        } else {
            delete(name);
        }
    }

    private User parse(String rules) {
        UserDraft draft = UserDraft.of(known(), false);
        // Each selector stays one rule, because a pattern inside it may end with a parenthesis.
        List<String> parts = List.of(rules.split(" (?=\\()", -1));
        List<String> words = new ArrayList<>(List.of(parts.get(0).split(" ", -1)));
        words.addAll(parts.subList(1, parts.size()));
        draft.apply(words, "Error in rule", UserDraft::withoutPassword);
        return draft.user();
    }

    /** Deletes a user; returns false if it does not exist. */
    public synchronized boolean delete(String name) {
        Account account = accounts.remove(name);
        if (account == null) {
            return false;
        }
        account.become(UserDraft.of(known(), false).user());
        bytes -= Objects.requireNonNullElse(bytesByName.remove(name), 0L);
        heap.resize(bytes);
        listeners.forEach(listener -> listener.gone(account));
        changes.incrementAndGet();
        return true;
    }

    /** Whether there is a file for {@link #load} and {@link #save}. */
    public boolean haveFile() {
        return !configuration.text(Directives.ACLFILE).isEmpty();
    }

    /**
     * Replaces all users with those in the ACL file.
     *
     * @throws AclException if the file has errors; the users are then unchanged
     */
    public void load() {
        Map<String, User> next = AclFile.read(file(), known(), opensChannels()); // may be slow, so outside the lock
        synchronized (this) {
            replace(next);
            updateRequiredPasswords();
        }
    }

    private void replace(Map<String, User> next) {
        accounts.keySet().stream()
                .filter(name -> !next.containsKey(name) && !name.equals(DEFAULT))
                .toList()
                .forEach(this::delete);
        User defined = next.get(DEFAULT);
        if (defined != null
                && defined.isOpen()
                && !configuration.text(Directives.REQUIREPASS_HASHES).isEmpty()) {
            LOG.warn("requirepass-hashes overrides nopass in the definition of the default user;"
                    + " to remove the password, run ACL SETUSER default nopass");
        }
        become(DEFAULT, guarded(next.getOrDefault(DEFAULT, everything(known())), configuration));
        next.forEach((name, user) -> {
            if (!name.equals(DEFAULT)) {
                become(name, user);
            }
        });
    }

    /**
     * Writes the users to the ACL file.
     *
     * @throws AclException if the write fails
     */
    public void save() {
        write(accounts.values());
    }

    private void write(Collection<Account> saved) {
        synchronized (saving) { // not the lock that event loops take to change a user: the disk may be slow
            try {
                AclFile.write(file(), saved, known());
            } catch (IOException e) {
                throw new AclException("There was an error trying to save the ACLs: " + ConfigText.reason(e));
            }
        }
    }

    /**
     * The user lines for CONFIG REWRITE. They omit an unrestricted {@code default} whose only password, if any, is
     * {@code requirepass}, unless an included file defines that user and would restore its passwords.
     *
     * @param included the names of the users that included files define, as byte strings
     */
    private List<String> configurationLines(Set<String> included) {
        if (haveFile()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        for (Account account : accounts.values()) {
            if (account != first || included.contains(DEFAULT) || !isPlain(Objects.requireNonNull(first.user()))) {
                lines.add(QuotedRules.of(account));
            }
        }
        included.stream()
                .filter(name -> !accounts.containsKey(UserDraft.text(name)))
                .sorted()
                .forEach(name -> lines.add(QuotedRules.removing(name)));
        return lines;
    }

    /** Returns the heap of the users to the budget. */
    @Override
    public void close() {
        heap.close();
    }

    private boolean isPlain(User user) {
        return user.toString()
                .equals(guarded(everything(known()), configuration).toString());
    }
}
