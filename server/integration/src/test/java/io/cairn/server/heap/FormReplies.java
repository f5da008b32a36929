package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Answers;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.nodes.Node;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The replies of one server to some commands.
 *
 * <p><i>Immutable.</i>
 */
record FormReplies(List<String[]> commands, List<?> replies) {
    private static final Set<String> UNORDERED =
            Set.of("KEYS", "HKEYS", "HVALS", "SMEMBERS", "SINTER", "SUNION", "SDIFF");
    private static final int SHOWN_CHARACTERS = 300;

    static FormReplies of(Node node, List<String[]> commands) throws IOException {
        try (RemoteSubject client = new RemoteSubject(node.port())) {
            return new FormReplies(commands, client.pipeline(commands));
        }
    }

    /** Sends a transaction. It has two more writes, so that it is also logged as a transaction. */
    static FormReplies ofTransaction(Node node, List<String[]> commands) throws IOException {
        List<String[]> all = new ArrayList<>(commands);
        all.add(0, new String[] {"MULTI"});
        all.addAll(List.of(new String[] {"SET", "extra", "1"}, new String[] {"DEL", "extra"}, new String[] {"EXEC"}));
        Object reply = of(node, all).replies.get(all.size() - 1);
        return new FormReplies(
                commands, reply instanceof List<?> each ? each.subList(0, commands.size()) : List.of(reply));
    }

    /** Runs commands without receiving their replies, which may be huge. */
    static void skip(Node node, List<String[]> commands) throws IOException {
        try (RemoteSubject client = new RemoteSubject(node.port())) {
            client.send(List.<String[]>of(new String[] {"CLIENT", "REPLY", "OFF"}));
            client.send(commands);
            assertEquals("+OK", client.call("CLIENT", "REPLY", "ON"));
        }
    }

    static boolean isError(Object reply) {
        return reply instanceof String text && text.startsWith("-");
    }

    /** Returns whether the last command was refused for lack of heap. */
    boolean isRefusal() {
        return replies.get(replies.size() - 1) instanceof String text
                && (text.startsWith("-OOM heap budget exceeded") || text.startsWith("-ERR write batch too large"));
    }

    void assertNamesRemedy() {
        String error = replies.get(replies.size() - 1).toString();
        assertTrue(error.contains("memory-budget") || error.contains("smaller steps"), "no remedy in " + error);
    }

    boolean hasError() {
        return replies.stream().anyMatch(FormReplies::isError);
    }

    void assertAgree(FormReplies expected, boolean onlyTypes, String where) {
        for (int i = 0; i < commands.size(); i++) {
            String name = commands.get(i)[0];
            Object ours = replies.get(i);
            Object theirs = expected.replies.get(i);
            assertTrue(
                    comparable(name, ours, onlyTypes).equals(comparable(name, theirs, onlyTypes)),
                    () -> where + ", " + name + " returns " + shown(ours) + " instead of " + shown(theirs));
        }
    }

    private static Object comparable(String command, Object reply, boolean onlyType) {
        if (onlyType) {
            return reply instanceof String text ? text.substring(0, 1) : reply.getClass();
        }
        return UNORDERED.contains(command) ? Answers.sorted(reply) : reply;
    }

    private static String shown(Object reply) {
        String text = reply.toString().replaceAll("0{20,}", "0...");
        return text.substring(0, Math.min(text.length(), SHOWN_CHARACTERS));
    }

    @Override
    public String toString() {
        return shown(replies);
    }
}
