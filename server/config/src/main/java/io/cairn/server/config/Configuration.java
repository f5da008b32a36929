package io.cairn.server.config;

import io.cairn.engine.keyspace.Event;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The values of all directives.
 *
 * <p>Life cycle: filled from file and command line by {@link ConfigFile}, then changed by {@link #set}, which is all or
 * nothing: every value is checked and every listener asked before it counts.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Configuration {
    /** Told that a directive is about to have a new value. */
    @FunctionalInterface
    public interface Listener {
        /**
         * Acts on the new value.
         *
         * @throws ConfigException to refuse it; what this {@link Configuration#set} changed before is set back
         */
        void changed(String value);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Configuration.class);

    private final Map<String, Directive> byName = new LinkedHashMap<>();
    private final Map<String, String> values = new ConcurrentHashMap<>();
    private final Map<String, List<Listener>> listeners = new ConcurrentHashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<String, String> renamedCommands = new LinkedHashMap<>();
    private final List<UserLine> userLines = new ArrayList<>();
    private volatile Supplier<List<String>> users = List::of;
    private volatile Consumer<String> password = value -> {};
    private volatile List<SavePoint> savePoints = List.of();
    private volatile @Nullable Path file;

    /** All directives at their defaults. */
    public Configuration() {
        for (Directive directive : directives()) {
            byName.put(directive.name(), directive);
            directive.aliases().forEach(alias -> byName.put(alias, directive));
            values.put(directive.name(), directive.defaultValue());
        }
    }

    /** All directives, those without effect behind the others. */
    static List<Directive> directives() {
        List<Directive> all = new ArrayList<>(Directives.ALL);
        all.addAll(RedisDirectives.ALL);
        return all;
    }

    /** One line for each setting that is accepted but not honoured. */
    public List<String> warnings() {
        List<String> lines = new ArrayList<>(warnings);
        EventClasses events = EventClasses.parse(text(Directives.NOTIFY_EVENTS));
        if (events.has(Event.OVERWRITTEN) || events.has(Event.TYPE_CHANGED)) {
            lines.add(
                    "notify-keyspace-events o and c have no effect: overwritten values are told by the command's own event");
        }
        if (text(Directives.SHUTDOWN_ON_SIGTERM).matches(".*\\b(now|safe)\\b.*")) {
            lines.add("shutdown-on-sigterm now and safe have no effect: shutdown-timeout always applies");
        }
        if (text(Directives.ENGINE).equals("rocksdb") && number(Directives.MAXMEMORY) > 0) {
            lines.add("maxmemory only sizes the caches with engine rocksdb: no key is evicted and no write is refused");
        }
        for (Directive directive : RedisDirectives.ALL) {
            if (!directive.effect().isEmpty() && !text(directive).equalsIgnoreCase(directive.defaultValue())) {
                lines.add(directive.name() + " has no effect: " + directive.effect());
            }
        }
        return lines;
    }

    /** Adds to {@link #warnings()}. */
    void warn(String line) {
        warnings.add(line);
    }

    /** Commands that clients call by another name, by their own; an empty one: clients cannot call it. */
    public Map<String, String> renamedCommands() {
        return Collections.unmodifiableMap(renamedCommands);
    }

    /** Adds to {@link #renamedCommands()}; before the server runs. */
    void rename(String command, String name) {
        renamedCommands.put(command.toLowerCase(Locale.ROOT), name.toLowerCase(Locale.ROOT));
    }

    /** After so many seconds the dump file is written if there were so many changes. */
    public record SavePoint(long seconds, long changes) {}

    /** What {@code save} asks for; nothing where nobody has set it, though its default names some. */
    public List<SavePoint> savePoints() {
        return savePoints;
    }

    private void saveAsSet() {
        String value = text(Directives.SAVE);
        long[] numbers = value.isEmpty()
                ? new long[0]
                : Arrays.stream(value.split(" ")).mapToLong(Long::parseLong).toArray();
        savePoints = IntStream.range(0, numbers.length / 2)
                .mapToObj(i -> new SavePoint(numbers[2 * i], numbers[2 * i + 1]))
                .toList();
    }

    /** The file it was read from, or null. */
    public @Nullable Path file() {
        return file;
    }

    /** Says which file it was read from. */
    void file(Path path) {
        file = path;
    }

    /** The directive of a name or alias in whatever case, or null. */
    public @Nullable Directive find(String name) {
        return byName.get(name.toLowerCase(Locale.ROOT));
    }

    /** Names and aliases of all directives. */
    public Set<String> names() {
        return Collections.unmodifiableSet(byName.keySet());
    }

    /** The value, as CONFIG GET replies it. */
    public String shown(Directive directive) {
        String value = text(directive);
        return directive.equals(Directives.DIR)
                ? Path.of(value).toAbsolutePath().normalize().toString()
                : directive.shown(value);
    }

    /** The value. */
    public String text(Directive directive) {
        String value = values.get(directive.name());
        if (value == null) {
            throw new IllegalArgumentException(directive.name() + " is not declared");
        }
        return value;
    }

    /** The file that a directive names; as in Redis, one without a folder is in {@code dir}. */
    public Path path(Directive directive) {
        return Path.of(text(Directives.DIR)).toAbsolutePath().normalize().resolve(text(directive));
    }

    /** The value of a yes/no directive. */
    public boolean isYes(Directive directive) {
        return text(directive).equals("yes");
    }

    /** The value of a number or a memory size. */
    public long number(Directive directive) {
        return Long.parseLong(text(directive));
    }

    /** The value of a number, or the largest {@code int} if it is larger. */
    public int count(Directive directive) {
        return (int) Math.min(number(directive), Integer.MAX_VALUE);
    }

    /** The value of a memory size that may be a percentage, of {@code whole} bytes. */
    public long share(Directive directive, long whole) {
        String value = text(directive);
        return value.endsWith("%")
                ? whole / 100 * Long.parseLong(value.substring(0, value.length() - 1))
                : Long.parseLong(value);
    }

    /** Calls {@code listener} with each new value; and now, with the present one. */
    public void follow(Directive directive, Listener listener) {
        listener.changed(text(directive));
        listeners
                .computeIfAbsent(directive.name(), name -> new CopyOnWriteArrayList<>())
                .add(listener);
    }

    /** Sets a directive as a line of the file does; before the server runs. */
    void load(Directive directive, List<String> words, boolean first) {
        String current = first && directive.accumulates() ? initial(directive) : text(directive);
        values.put(directive.name(), directive.parse(words, current));
        if (directive.equals(Directives.SAVE)) {
            saveAsSet();
        }
    }

    /** Lines of the configuration that make users. */
    public List<UserLine> userLines() {
        return Collections.unmodifiableList(userLines);
    }

    /** Adds to {@link #userLines()}; before the server runs. */
    void add(UserLine user) {
        userLines.add(user);
    }

    /**
     * Says who has the users from now on.
     *
     * @param present names and rules, as lines of the file say them
     * @param newPassword told of each value that {@code requirepass} is set to
     */
    public void users(Supplier<List<String>> present, Consumer<String> newPassword) {
        users = present;
        password = newPassword;
    }

    /** What the lines of the file have to say of users. */
    List<String> users() {
        return users.get();
    }

    private static String initial(Directive directive) {
        return directive.kind() == Directive.Kind.SAVE_POINTS ? "" : directive.defaultValue();
    }

    /** Sets a directive to a value that the server itself found (a new primary, a chosen port). */
    public void note(Directive directive, String value) {
        values.put(directive.name(), value);
    }

    /** A change that {@link #set} was asked for, with the name as the client wrote it. */
    public record Change(String name, String value) {}

    /**
     * Changes directives, all or none.
     *
     * @return the {@link #warnings()} that the change has added
     * @throws ConfigException the error of CONFIG SET, without its code
     */
    public synchronized List<String> set(List<Change> changes) {
        Map<Directive, String> next = new LinkedHashMap<>();
        Set<Directive> seen = new HashSet<>();
        for (Change change : changes) {
            Directive directive = find(change.name());
            if (directive == null) {
                throw new ConfigException(
                        "Unknown option or number of arguments for CONFIG SET - '" + change.name() + "'");
            }
            if (!directive.mutable()) {
                throw failed(change.name(), "can't set immutable config");
            }
            if (!seen.add(directive)) {
                throw failed(change.name(), "duplicate parameter");
            }
            try {
                String current = directive.kind() == Directive.Kind.SAVE_POINTS ? "" : text(directive);
                next.put(directive, directive.parse(List.of(change.value()), current));
            } catch (ConfigException e) {
                throw failed(change.name(), String.valueOf(e.getMessage()));
            }
        }
        List<String> before = warnings();
        apply(next);
        return warnings().stream().filter(line -> !before.contains(line)).toList();
    }

    private void apply(Map<Directive, String> next) {
        Map<Directive, String> before = new LinkedHashMap<>();
        next.forEach((directive, value) -> before.put(directive, text(directive)));
        next.forEach((directive, value) -> values.put(directive.name(), value)); // some mean something only together
        List<Directive> done = new ArrayList<>();
        for (Map.Entry<Directive, String> change : next.entrySet()) {
            Directive directive = change.getKey();
            done.add(directive);
            try {
                tell(directive, change.getValue());
            } catch (ConfigException e) {
                before.forEach((undone, old) -> values.put(undone.name(), old));
                Collections.reverse(done);
                done.forEach(undone -> tellAgain(undone, String.valueOf(before.get(undone))));
                throw failed(directive.name(), String.valueOf(e.getMessage()));
            }
        }
        if (next.containsKey(Directives.REQUIREPASS)) {
            password.accept(text(Directives.REQUIREPASS));
        }
        if (next.containsKey(Directives.SAVE)) {
            saveAsSet();
        }
    }

    /** Goes back to a former value, which may be refused by now: a file that it names may be gone. */
    private void tellAgain(Directive directive, String value) {
        try {
            tell(directive, value);
        } catch (ConfigException e) {
            LOG.warn("a value that was in force could not be taken up again directive={}", directive.name(), e);
        }
    }

    private void tell(Directive directive, String value) {
        for (Listener listener : listeners.getOrDefault(directive.name(), List.of())) {
            listener.changed(value);
        }
    }

    private static ConfigException failed(String name, String reason) {
        return new ConfigException("CONFIG SET failed (possibly related to argument '" + name + "') - " + reason);
    }
}
