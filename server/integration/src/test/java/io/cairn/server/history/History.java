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
        for (int client : waiting) {
            Call call = next(position, client);
            if (waiting.stream().anyMatch(other -> next(position, other).precedes(call))) {
                continue;
            }
            List<Integer> done = new ArrayList<>(position.done());
            done.set(client, done.get(client) + 1);
            order.add(call);
            for (Model.State state : Model.after(position.state(), call)) {
                if (search(new Position(done, state))) {
                    return true;
                }
            }
            order.remove(order.size() - 1);
        }
        return false;
    }

    private Call next(Position position, int client) {
        return byClient.get(client).get(position.done().get(client));
    }

    /** Shows the longest order that the search has found, and then the calls that cannot follow it. */
    @Override
    public String toString() {
        long start = calls.stream().mapToLong(Call::sentMicros).min().orElse(0) / 1000 * 1000;
        List<Call> rest = new ArrayList<>(calls);
        longestOrder.forEach(rest::remove);
        rest.sort(Comparator.comparingLong(Call::answeredMicros));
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
