package io.cairn.server.join;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The answers of some servers to one question. A server that is unreachable has no answer. Any other failure, such as a
 * wrong password, fails the survey, because such a server must not be mistaken for one that is down.
 *
 * <p><i>Immutable.</i>
 */
public final class Survey<T> {
    private final Map<Address, T> answers = new LinkedHashMap<>();
    private final Map<Address, IOException> failures = new LinkedHashMap<>();

    /** Queries one server. */
    public interface Question<T> {
        T ask(Address server) throws IOException;
    }

    public Survey(List<Address> servers, Question<T> question) throws IOException {
        for (Address server : servers) {
            try {
                answers.put(server, question.ask(server));
            } catch (IOException e) {
                if (!Rounds.isTransient(e)) {
                    throw e;
                }
                failures.put(server, e);
            }
        }
    }

    /** The answers that have arrived, in the order of the servers. */
    public List<T> answers() {
        return List.copyOf(answers.values());
    }

    boolean hasAnswered(Address server) {
        return answers.containsKey(server);
    }

    boolean isComplete() {
        return failures.isEmpty();
    }

    /** The answer of one server; throws its failure if there is none. */
    T of(Address server) throws IOException {
        IOException failure = failures.get(server);
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(answers.get(server));
    }

    /** The answers of these servers; throws the first failure. */
    List<T> of(Iterable<Address> servers) throws IOException {
        List<T> found = new ArrayList<>();
        for (Address server : servers) {
            found.add(of(server));
        }
        return found;
    }

    /** The answers of all servers; throws the first failure. */
    public List<T> all() throws IOException {
        of(failures.keySet());
        return answers();
    }
}
