package io.cairn.server.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A server that runs one call at a time: two databases, expiry and WATCH. {@link ModelCommands} has the data types.
 *
 * <p>A client knows only between which times its call ran. A deadline is therefore an interval, and a call that
 * overlaps it may or may not find the key expired. Once expired, the key stays deleted.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Model {
    /** The milliseconds between which a key or a field expires. */
    record Deadline(long earliest, long latest) {}

    /** A string, a list element, a member with its score, a field or a stream entry. */
    record Element(String name, String value, @Nullable Deadline deadline) {
        String pair() {
            return name + " " + value;
        }
    }

    record Value(List<Element> elements, @Nullable Deadline deadline) {}

    record DbKey(int db, String key) {}

    record Watch(int client, DbKey key) {}

    /** @param doomed the clients whose next EXEC aborts */
    record State(Map<DbKey, Value> keys, Set<Watch> watches, Set<Integer> doomed) {
        static final State EMPTY = new State(Map.of(), Set.of(), Set.of());
    }

    private static final Value ABSENT = new Value(List.of(), null);

    private final Map<DbKey, Value> keys;
    private final Set<Watch> watches;
    private final Set<Integer> doomed;
    private final Call call;
    private final Choices choices;
    private int db;

    private Model(State state, Call call, Choices choices) {
        this.keys = new HashMap<>(state.keys());
        this.watches = new HashSet<>(state.watches());
        this.doomed = new HashSet<>(state.doomed());
        this.call = call;
        this.choices = choices;
        this.db = call.request().db();
    }

    /** Returns the states that can follow a call. There are none if its replies are impossible in this state. */
    static Set<State> after(State state, Call call) {
        Set<State> next = new HashSet<>();
        Choices choices = new Choices();
        do {
            Model model = new Model(state, call, choices);
            if (model.explainsCall()) { // A replica hides expired keys without deleting them.
                next.add(call.onReplica() ? state : new State(model.keys, model.watches, model.doomed));
            }
        } while (choices.next());
        return next;
    }

    private boolean explainsCall() {
        Request request = call.request();
        boolean aborts = request.form() == Request.Form.MULTI && endWatches();
        if (call.replies().equals(Call.REFUSED)) {
            if (request.commands().stream().anyMatch(Command::changesDatabases)) {
                watches.stream()
                        .map(Watch::client)
                        .distinct()
                        .filter(client -> choices.either())
                        .forEach(doomed::add);
            }
            return request.mayBeRefused();
        }
        if (aborts || call.replies().size() != request.commands().size()) {
            return aborts && call.replies().equals(Call.ABORTED);
        }
        for (int i = 0; i < request.commands().size(); i++) {
            Command command = request.commands().get(i);
            if (!command.canonical(run(command)).equals(call.replies().get(i))) {
                return false;
            }
        }
        return true;
    }

    /** Unwatches the client's keys, and returns whether one was modified or has expired. */
    private boolean endWatches() {
        List<Watch> own = watches.stream()
                .filter(watch -> watch.client() == call.client())
                .toList();
        own.forEach(watch -> get(watch.key()));
        own.forEach(watches::remove);
        return doomed.remove(call.client());
    }

    private String run(Command command) {
        switch (command.name()) {
            case "SELECT" -> db = Integer.parseInt(command.word(1));
            case "WATCH" -> {
                for (String key : command.keys()) {
                    get(key);
                    watches.add(new Watch(call.client(), new DbKey(db, key)));
                }
            }
            case "FLUSHDB" -> names().forEach(key -> put(key, ABSENT));
            case "SWAPDB" -> {
                for (String key :
                        keys.keySet().stream().map(DbKey::key).distinct().toList()) {
                    Value first = get(new DbKey(0, key));
                    put(new DbKey(0, key), get(new DbKey(1, key)));
                    put(new DbKey(1, key), first);
                }
            }
            case "MOVE" -> {
                Value value = get(command.word(1));
                DbKey target = new DbKey(1 - db, command.word(1));
                if (value.elements().isEmpty() || !get(target).elements().isEmpty()) {
                    return "0";
                }
                put(target, value);
                put(command.word(1), ABSENT);
                return "1";
            }
            default -> {
                return new ModelCommands(this, command).run();
            }
        }
        return "OK";
    }

    /** Returns the keys of the selected database. */
    List<String> names() {
        return keys.keySet().stream()
                .filter(key -> key.db() == db)
                .map(DbKey::key)
                .toList();
    }

    /** Returns a key's value, which has no elements if the key does not exist. */
    Value get(String key) {
        return get(new DbKey(db, key));
    }

    private Value get(DbKey key) {
        Value value = keys.getOrDefault(key, ABSENT);
        List<Element> alive = new ArrayList<>();
        if (!hasPassed(value.deadline())) {
            value.elements().stream()
                    .filter(element -> !hasPassed(element.deadline()))
                    .forEach(alive::add);
        }
        if (alive.size() < value.elements().size()) {
            put(key, new Value(alive, value.deadline()));
        }
        return keys.getOrDefault(key, ABSENT);
    }

    /** Redis keeps a key during the millisecond of its deadline, and Cairn does not. */
    private boolean hasPassed(@Nullable Deadline deadline) {
        return deadline != null
                && call.answeredMicros() / 1000 >= deadline.earliest()
                && (call.sentMicros() / 1000 > deadline.latest() || choices.either());
    }

    /** Sets a key, or deletes it if the value has no elements. */
    void put(String key, Value value) {
        put(new DbKey(db, key), value);
    }

    private void put(DbKey key, Value value) {
        boolean exists = !value.elements().isEmpty();
        Value before = exists ? keys.put(key, value) : keys.remove(key);
        if (exists || before != null) {
            watches.stream().filter(watch -> watch.key().equals(key)).forEach(watch -> doomed.add(watch.client()));
        }
    }

    void delete(String key) {
        put(key, ABSENT);
    }

    /** Returns the deadline of a TTL that the call sets. */
    Deadline deadline(String millis) {
        long ttl = Long.parseLong(millis);
        return new Deadline(call.sentMicros() / 1000 + ttl, call.answeredMicros() / 1000 + ttl);
    }
}
