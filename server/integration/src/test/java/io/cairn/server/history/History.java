package io.cairn.server.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The calls of several clients on databases that were empty, and the search for an order in which the {@link Model}
 * gives the same replies. The order keeps each client's own order and {@linkplain Call#precedes real time}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class History {
    /** @param done the number of each client's calls that have taken effect */
    private record Position(List<Integer> done, Model.State state) {}

    private final List<Call> calls;
    private final List<List<Call>> byClient;
    private final Set<Position> visited = new HashSet<>();
    private final List<Call> order = new ArrayList<>();
    private List<Call> longestOrder = List.of();

    /** Takes the calls, those of each client in the order in which it sent them. */
    History(List<Call> calls) {
        this.calls = calls;
        this.byClient = List.copyOf(
                calls.stream().collect(Collectors.groupingBy(Call::client)).values());
    }

    /** Returns whether a server that runs one call at a time could have produced this history. */
    boolean isLinearizable() {
        return search(new Position(Collections.nCopies(byClient.size(), 0), Model.State.EMPTY));
    }

    private boolean search(Position position) {
        if (order.size() > longestOrder.size()) {
            longestOrder = List.copyOf(order);
        }
        if (order.size() == calls.size()) {
            return true;
        }
        if (!visited.add(position)) {
            return false;
        }
        List<Integer> waiting = new ArrayList<>();
        for (int client = 0; client < byClient.size(); client++) {
            if (position.done().get(client) < byClient.get(client).size()) {
                waiting.add(client);
            }
        }
        waiting.sort(Comparator.comparingLong(client -> next(position, client).answeredMicros()));
        List<Integer> ready = waiting.stream()
                .filter(client -> waiting.stream()
                        .noneMatch(other -> next(position, other).precedes(next(position, client))))
                .toList();
        for (int client : ready) { // A read that fits here gains nothing from a later place.
            Call call = next(position, client);
            if (call.isReadOnly() && Model.after(position.state(), call).contains(position.state())) {
                return search(position, client, position.state());
            }
        }
        return ready.stream()
                .anyMatch(client -> Model.after(position.state(), next(position, client)).stream()
                        .anyMatch(state -> search(position, client, state)));
    }

    /** Continues the search with a client's next call, which leads to the given state. */
    private boolean search(Position position, int client, Model.State state) {
        List<Integer> done = new ArrayList<>(position.done());
        done.set(client, done.get(client) + 1);
        order.add(next(position, client));
        boolean isFound = search(new Position(done, state));
        order.remove(order.size() - 1);
        return isFound;
    }

    /** Returns a history that is not linearizable either, without the reads that are not needed to show it. */
    History shortened() {
        History shortest = this;
        for (Call read : calls.stream().filter(Call::isReadOnly).toList()) {
            History without = new History(
                    shortest.calls.stream().filter(call -> !call.equals(read)).toList());
            shortest = without.isLinearizable() ? shortest : without;
        }
        return shortest;
    }

    private Call next(Position position, int client) {
        return byClient.get(client).get(position.done().get(client));
    }

    /** Shows the longest order that the search has found, and then the clients' next calls, which cannot follow it. */
    @Override
    public String toString() {
        long start = calls.stream().mapToLong(Call::sentMicros).min().orElse(0) / 1000 * 1000;
        List<Call> rest = byClient.stream()
                .flatMap(own -> own.stream()
                        .skip(longestOrder.stream().filter(own::contains).count())
                        .limit(1))
                .toList();
        return lines(longestOrder, start) + (rest.isEmpty() ? "" : "none of these can follow:\n" + lines(rest, start));
    }

    private static String lines(List<Call> calls, long startMicros) {
        return calls.stream()
                .map(call -> String.format(
                        Locale.ROOT,
                        "%8.3f to %8.3f ms  client %d%s  %s -> %s%n",
                        (call.sentMicros() - startMicros) / 1000.0,
                        (call.answeredMicros() - startMicros) / 1000.0,
                        call.client(),
                        call.onReplica() ? " on the replica" : "",
                        call.request(),
                        String.join(", ", call.replies())))
                .collect(Collectors.joining());
    }
}
