package io.cairn.server.history;

import io.cairn.platform.time.Clock;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A RESP3 connection that sends pipelines of {@link Request requests}, records the {@link Call calls}, and keeps a
 * {@link ClientCache}.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class Client implements AutoCloseable {
    /** Runs the commands in its arguments, each after its length, and returns their replies. */
    private static final String SCRIPT = """
            local replies, at = {}, 1
            while at <= #ARGV do
                replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
                at = at + ARGV[at] + 1
            end
            return replies""";

    private final int id;
    private final boolean onReplica;
    private final Clock clock;
    private final RemoteSubject connection;
    private final RemoteSubject invalidations; // the target of REDIRECT
    private final String invalidationsId;
    private ClientCache cache = new ClientCache(ClientCache.Options.OFF);

    Client(int id, int port, boolean onReplica, Clock clock) throws IOException {
        this.clock = clock;
        this.id = id;
        this.onReplica = onReplica;
        this.connection = new RemoteSubject(port);
        this.invalidations = new RemoteSubject(port);
        connection.call("HELLO", "3");
        invalidations.call("HELLO", "3");
        this.invalidationsId = invalidations.call("CLIENT", "ID").toString();
    }

    /** Starts a round in a database, with no watched keys and an empty cache. */
    void reset(int db, ClientCache.Options options) {
        call("UNWATCH", "CLIENT TRACKING OFF", "SELECT " + db);
        cache = new ClientCache(options);
        if (options.mode() != ClientCache.Mode.OFF) {
            call(tracking(options));
        }
    }

    private String tracking(ClientCache.Options options) {
        return "CLIENT TRACKING ON"
                + (options.mode() == ClientCache.Mode.DEFAULT ? "" : " " + options.mode())
                + (options.noLoop() ? " NOLOOP" : "")
                + (options.isRedirected() ? " REDIRECT " + invalidationsId : "");
    }

    /** Sends commands that are not part of the history and must not fail, and returns the last reply as words. */
    String call(String... commands) {
        connection.send(Stream.of(commands)
                .map(command -> arguments(Command.of(command)))
                .toList());
        Object reply = "";
        for (String command : commands) {
            reply = reply(connection);
            if (reply instanceof String text && text.startsWith("-")) {
                throw new AssertionError(command + " failed: " + text);
            }
        }
        return words(reply);
    }

    /** Sends the requests as one pipeline. {@code random} decides which are an exception to the tracking mode. */
    List<Call> run(List<Request> requests, Random random) {
        List<String[]> pipeline = new ArrayList<>();
        int[] ends = new int[requests.size()];
        boolean[] exceptions = new boolean[requests.size()];
        for (int i = 0; i < requests.size(); i++) {
            if (!cache.exception().isEmpty() && random.nextBoolean()) {
                pipeline.add(cache.exception().split(" "));
                exceptions[i] = random.nextInt(4) > 0;
                if (!exceptions[i]) {
                    pipeline.add(new String[] {"GET"}); // a refused command also uses up the exception
                }
            }
            encode(requests.get(i), pipeline);
            ends[i] = pipeline.size();
        }
        long sentMicros = clock.wallMicros();
        connection.send(pipeline);
        List<Call> calls = new ArrayList<>();
        for (int i = 0, received = 0; i < requests.size(); i++) {
            Object reply = "";
            for (; received < ends[i]; received++) {
                reply = reply(connection);
            }
            Request request = requests.get(i);
            calls.add(new Call(id, onReplica, request, replies(request, reply), sentMicros, clock.wallMicros()));
            cache.answered(calls.get(i), exceptions[i]);
        }
        return calls;
    }

    private static void encode(Request request, List<String[]> into) {
        List<String[]> commands =
                request.commands().stream().map(Client::arguments).toList();
        switch (request.form()) {
            case PLAIN -> into.addAll(commands);
            case MULTI -> {
                into.add(new String[] {"MULTI"});
                into.addAll(commands);
                into.add(new String[] {"EXEC"});
            }
            case EVAL, EVAL_UNDECLARED -> {
                List<String> keys = request.commands().stream()
                        .filter(command -> request.form() == Request.Form.EVAL)
                        .flatMap(command -> command.keys().stream())
                        .toList();
                List<String> eval = new ArrayList<>(List.of("EVAL", SCRIPT, "" + keys.size()));
                eval.addAll(keys);
                for (String[] command : commands) {
                    eval.add("" + command.length);
                    eval.addAll(List.of(command));
                }
                into.add(eval.toArray(String[]::new));
            }
        }
    }

    private static String[] arguments(Command command) {
        return command.words().stream().map(Words::expand).toArray(String[]::new);
    }

    private static List<String> replies(Request request, Object reply) {
        if (reply.equals("-" + Faults.FAILED_APPEND)) {
            return Call.REFUSED;
        }
        if (request.form() == Request.Form.MULTI && reply.equals(Subject.NIL)) {
            return Call.ABORTED;
        }
        List<?> each = request.form() != Request.Form.PLAIN && reply instanceof List<?> list ? list : List.of(reply);
        List<String> replies = new ArrayList<>();
        for (Object one : each) {
            replies.add(request.commands().get(replies.size()).canonical(words(one)));
        }
        return replies;
    }

    /** Flattens a reply, so that it is the same in RESP2, which scripts use, and in RESP3. */
    private static String words(Object reply) {
        if (reply instanceof List<?> items) {
            return items.stream().map(Client::words).collect(Collectors.joining(" "));
        }
        return reply instanceof String text && !text.equals(Subject.NIL)
                ? Words.shorten(text.substring(1))
                : reply.toString();
    }

    /** Returns the next reply, after the cache has processed the invalidations before it. */
    private Object reply(RemoteSubject from) {
        Object message = from.next();
        while (RemoteSubject.isPush(message)) {
            Object keys = ((List<?>) message).get(1);
            if (keys.equals(Subject.NIL)) {
                cache.invalidateAll();
            } else {
                cache.invalidate(List.of(words(keys).split(" ")));
            }
            message = from.next();
        }
        return message;
    }

    /** Returns what is still cached once the invalidations that the server has sent so far have arrived. */
    List<ClientCache.Entry> cached() {
        if (cache.options().mode() != ClientCache.Mode.OFF) {
            RemoteSubject receiver = cache.options().isRedirected() ? invalidations : connection;
            receiver.send(List.<String[]>of(new String[] {"PING"}));
            reply(receiver);
        }
        return cache.entries();
    }

    @Override
    public String toString() {
        return "client " + id + " with " + cache.options();
    }

    @Override
    public void close() {
        connection.close();
        invalidations.close();
    }
}
