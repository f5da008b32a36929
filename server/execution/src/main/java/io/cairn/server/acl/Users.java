package io.cairn.server.acl;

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
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All users. {@code default} is always there: whoever has not logged in is that one, if it needs no password.
 *
 * <p>{@code requirepass} is the password of {@code default}. As long as it names one, a line or file that leaves {@code default} without any
 * does not open the server; ACL SETUSER does, and takes it out of {@code requirepass}.
 *
 * <p>Life cycle: {@link #begin} reads what the configuration says; then clients may log in.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Users {
    /** Told when somebody has other rights. */
    public interface Listener {
        /** The account has changed. */
        void changed(Account account);

        /** The account is gone; who is logged in as it may do nothing more. */
        void gone(Account account);
    }

    /** The user that clients are before they log in. */
    public static final String DEFAULT = "default";

    private static final String BOTH =
            "Configuring Redis with users defined in redis.conf and at the same setting an ACL"
                    + " file path is invalid: define them either in the file that aclfile names or in lines that begin with user";

    /** The heap up to which ACL SETUSER lets users grow. Users from files are loaded in any case. */
    private static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 8;

    private static final int USER_BYTES = 600;
    private static final int RULE_BYTES = 100;

    private final Configuration configuration;
    private final Supplier<CommandTable> table;
    private final Account first = Account.unlimited(DEFAULT);
    private final Map<String, Account> accounts = new ConcurrentSkipListMap<>();
    private final List<Listener> listeners = new ArrayList<>();
    private final Object saving = new Object();
    private final Map<String, Long> bytesByName = new HashMap<>(); // guarded by this
    private long bytes; // their sum; guarded by this
    private @Nullable KnownCommands commands;

    /** The user default, who may do everything; rules will speak of the commands that {@code table} gives, once it is made. */
    public Users(Configuration configuration, Supplier<CommandTable> table) {
        this.configuration = configuration;
        this.table = table;
        accounts.put(DEFAULT, first);
    }

    /** Has somebody told of changes; before {@link #begin}. */
    public void follow(Listener listener) {
        listeners.add(listener);
    }

    /**
     * Makes the users that the configuration names.
     *
     * @throws ConfigException if a rule is wrong: it says which, and where it stands
     */
    public synchronized void begin() {
        commands = new KnownCommands(table.get());
        first.become(guarded(everything(known())));
        if (configuration.text(Directives.ACLFILE).isEmpty()) {
            Map<String, String> sources = new HashMap<>();
            configuration.userLines().forEach(line -> add(line, sources));
        } else if (configuration.userLines().isEmpty()) {
            try {
                replace(AclFile.read(file(), known(), opensChannels()));
            } catch (AclException e) {
                throw new ConfigException(e.reason());
            }
        } else {
            throw new ConfigException(BOTH);
        }
        forgetPassword();
        configuration.users(this::configurationLines, this::password);
    }

    private KnownCommands known() {
        return Objects.requireNonNull(commands, "users are asked for before they begin");
    }

    private static User everything(KnownCommands known) {
        return new User(true, true, User.SANITIZE_PAYLOAD, List.of(), Selector.full(known), List.of());
    }

    private boolean opensChannels() {
        return configuration.text(Directives.PUBSUB_DEFAULT).equals("allchannels");
    }

    private Path file() {
        return configuration.path(Directives.ACLFILE);
    }

    /** Makes the user of a line. One of another file gives way: CONFIG REWRITE writes all users behind what the file includes. */
    private void add(UserLine line, Map<String, String> sources) {
        try {
            String name = UserDraft.name(line.name().getBytes(StandardCharsets.ISO_8859_1));
            if (line.source().equals(sources.put(name, line.source()))) {
                throw new AclException("Duplicate user found. A user can only be defined once in config files");
            }
            UserDraft draft = UserDraft.of(known(), opensChannels());
            if (name.equals(DEFAULT)) {
                draft.apply("reset");
            }
            draft.apply(line.rules(), "Error in rule", UserDraft::withoutPassword);
            become(name, name.equals(DEFAULT) ? guarded(draft.user()) : draft.user());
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
        Account account = accounts.get(name);
        if (account == null) {
            accounts.put(name, new Account(name, user));
        } else {
            account.become(user);
            listeners.forEach(listener -> listener.changed(account));
        }
    }

    // ---- logging in

    /** Whom clients are before they log in. */
    public Account first() {
        return first;
    }

    /** The user of that name and password; null if there is none, or nobody may log in as it. */
    public @Nullable Account login(byte[] name, byte[] password) {
        Account account = accounts.get(new String(name, StandardCharsets.UTF_8));
        User user = account == null ? null : account.user();
        return user != null && user.takes(password) ? account : null;
    }

    // ---- requirepass

    private synchronized void password(String value) {
        UserDraft draft = UserDraft.of(Objects.requireNonNull(first.user()), opensChannels());
        draft.apply("resetpass");
        draft.apply(value.isEmpty() ? "nopass" : rule(value));
        become(DEFAULT, draft.user());
    }

    private static String rule(String password) {
        return ">" + new String(password.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Where lines or a file leave default without a password, and requirepass names one, it needs that. */
    private User guarded(User user) {
        String password = configuration.text(Directives.REQUIREPASS);
        if (password.isEmpty() || !user.isOpen()) {
            return user;
        }
        UserDraft draft = UserDraft.of(user, opensChannels());
        draft.apply(rule(password));
        return draft.user();
    }

    /** What is no password of default any more does not stay in requirepass. */
    private void forgetPassword() {
        String password = configuration.text(Directives.REQUIREPASS);
        User user = Objects.requireNonNull(first.user());
        String hash = PasswordHash.of(password.getBytes(StandardCharsets.UTF_8));
        if (!password.isEmpty() && !user.hashes().contains(hash)) {
            configuration.note(Directives.REQUIREPASS, "");
        }
    }

    // ---- ACL

    /** All of them, in the order of their names. */
    public Collection<Account> all() {
        return Collections.unmodifiableCollection(accounts.values());
    }

    /** The user of that name, or null. */
    public @Nullable Account find(String name) {
        return accounts.get(name);
    }

    /**
     * Changes a user, or makes it; all rules count or none.
     *
     * @throws AclException with the error of ACL SETUSER, without its code
     */
    public synchronized void change(byte[] given, List<byte[]> rules) {
        String name = UserDraft.name(given);
        Account account = accounts.get(name);
        User user = account == null ? null : account.user();
        UserDraft draft = user == null ? UserDraft.of(known(), opensChannels()) : UserDraft.of(user, opensChannels());
        List<String> words = rules.stream()
                .map(rule -> new String(rule, StandardCharsets.ISO_8859_1))
                .toList();
        draft.apply(words, "Error in ACL SETUSER modifier", UserDraft::text);
        User changed = draft.user();
        long growth = bytes(name, changed) - bytesByName.getOrDefault(name, 0L);
        if (growth >= RULE_BYTES
                && bytes + growth > MAX_BYTES) { // a change that adds no rule, such as "off", is not refused
            throw new AclException("ACL users may take at most " + MAX_BYTES + " bytes of the heap");
        }
        become(name, changed);
        forgetPassword();
    }

    /** Takes a user away; false if there is none. */
    public synchronized boolean delete(String name) {
        Account account = accounts.remove(name);
        if (account == null) {
            return false;
        }
        account.become(UserDraft.of(known(), false).user());
        bytes -= Objects.requireNonNullElse(bytesByName.remove(name), 0L);
        listeners.forEach(listener -> listener.gone(account));
        return true;
    }

    /** Whether there is a file for {@link #load} and {@link #save}. */
    public boolean haveFile() {
        return !configuration.text(Directives.ACLFILE).isEmpty();
    }

    /**
     * Makes the users those of the file.
     *
     * @throws AclException if something is wrong there; then all stay as they are
     */
    public void load() {
        Map<String, User> next = AclFile.read(file(), known(), opensChannels()); // however long that takes
        synchronized (this) {
            replace(next);
            forgetPassword();
        }
    }

    private void replace(Map<String, User> next) {
        accounts.keySet().stream()
                .filter(name -> !next.containsKey(name) && !name.equals(DEFAULT))
                .toList()
                .forEach(this::delete);
        become(DEFAULT, guarded(next.getOrDefault(DEFAULT, everything(known()))));
        next.forEach((name, user) -> {
            if (!name.equals(DEFAULT)) {
                become(name, user);
            }
        });
    }

    /**
     * Writes the users to the file.
     *
     * @throws AclException if that cannot be done
     */
    public void save() {
        synchronized (saving) { // and not what event loops take to change a user: the disk may be slow
            try {
                AclFile.write(
                        file(), accounts.values().stream().map(Users::savedLine).toList());
            } catch (IOException e) {
                throw new AclException("There was an error trying to save the ACLs: " + ConfigText.reason(e));
            }
        }
    }

    /** A user as ACL LIST and its file show it. */
    public static byte[] line(Account account) {
        byte[] name = ("user " + account.name() + " ").getBytes(StandardCharsets.UTF_8);
        byte[] rules = String.valueOf(account.user()).getBytes(StandardCharsets.ISO_8859_1);
        byte[] line = Arrays.copyOf(name, name.length + rules.length);
        System.arraycopy(rules, 0, line, name.length, rules.length);
        return line;
    }

    /** A user as its file has it: as it is shown, unless the name would be taken for something else there. */
    private static byte[] savedLine(Account account) {
        String name = account.name();
        boolean isPlain = !name.isEmpty() && "\"'".indexOf(name.charAt(0)) < 0 && !ConfigText.hasTypographicQuote(name);
        return isPlain ? line(account) : ("user " + QuotedRules.of(account)).getBytes(StandardCharsets.US_ASCII);
    }

    /** What the configuration file has to say: not that default may do everything with requirepass, or without any password. */
    private List<String> configurationLines() {
        if (haveFile()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        for (Account account : accounts.values()) {
            if (account != first || !isPlain(Objects.requireNonNull(first.user()))) {
                lines.add(QuotedRules.of(account));
            }
        }
        return lines;
    }

    private boolean isPlain(User user) {
        String password = configuration.text(Directives.REQUIREPASS);
        List<String> hashes =
                password.isEmpty() ? List.of() : List.of(PasswordHash.of(password.getBytes(StandardCharsets.UTF_8)));
        return user.isOn()
                && user.isEverything()
                && user.more().isEmpty()
                && user.isOpen() == password.isEmpty()
                && user.hashes().equals(hashes);
    }
}
