package io.cairn.server.swarm;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One atomic write: a command, or several in a transaction or a script. */
record Unit(Form form, List<Command> commands) {
    enum Form {
        SINGLE,
        TRANSACTION,
        SCRIPT
    }

    /**
     * @param words texts, and a {@link Long} for each expiry time
     * @param isOfModule whether its keys have a type that Redis lacks
     */
    record Command(List<Object> words, boolean isOfModule) {
        Object[] arguments(long shiftMillis) {
            return words.stream()
                    .map(word -> word instanceof Long millis ? millis + shiftMillis : word)
                    .toArray();
        }

        @Override
        public String toString() {
            String text = words.toString();
            return text.substring(0, Math.min(text.length(), 200));
        }
    }

    /** Each command is preceded by the number of its words. */
    private static final String SCRIPT = """
            local replies, at = {}, 1
            while at <= #ARGV do
                local last = at + tonumber(ARGV[at])
                replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
                at = last + 1
            end
            return replies""";

    Unit only(Predicate<Command> isKept) {
        return new Unit(form, commands.stream().filter(isKept).toList());
    }

    /** Sends the unit with expiry times that are later by the given amount. Nothing is sent if it is empty. */
    void send(RespClient client, long shiftMillis) throws IOException {
        if (commands.isEmpty()) {
            return;
        }
        if (form == Form.SCRIPT) {
            List<Object> call = new ArrayList<>(List.of("EVAL", SCRIPT, 0));
            for (Command command : commands) {
                call.add(command.words().size());
                call.addAll(List.of(command.arguments(shiftMillis)));
            }
            client.send(call.toArray());
            return;
        }
        if (form == Form.TRANSACTION) {
            client.send("MULTI");
        }
        for (Command command : commands) {
            client.send(command.arguments(shiftMillis));
        }
        if (form == Form.TRANSACTION) {
            client.send("EXEC");
        }
    }

    /** Returns the reply to each command. Of an error, only the code is kept. */
    List<String> receive(RespClient client) throws IOException {
        if (commands.isEmpty()) {
            return List.of();
        }
        if (form == Form.SINGLE) {
            return List.of(text(client.receive()));
        }
        for (int i = 0; form == Form.TRANSACTION && i <= commands.size(); i++) {
            if (client.receive() instanceof RespClient.Failure failure) {
                throw new AssertionError("a command was not queued: " + failure.message());
            }
        }
        Object reply = client.receive();
        if (!(reply instanceof List<?> replies) || replies.size() != commands.size()) {
            throw new AssertionError(
                    "a " + form + " of " + commands.size() + " commands got " + Endpoint.format(reply));
        }
        return replies.stream().map(Unit::text).toList();
    }

    private static String text(@Nullable Object reply) {
        return reply instanceof RespClient.Failure failure
                ? "error " + failure.message().split(" ")[0]
                : Endpoint.format(reply);
    }
}
