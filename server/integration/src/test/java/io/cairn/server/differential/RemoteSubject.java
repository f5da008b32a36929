package io.cairn.server.differential;

import io.cairn.testing.Latin1;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server on a local port as a {@link Subject}. It uses RESP2, or RESP3 after HELLO 3.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class RemoteSubject implements Subject {
    private static final byte[] HELLO = Latin1.bytes("HELLO");

    private final RespClient client;
    private int protocol = 2;

    /** Connects. */
    public RemoteSubject(int port) throws IOException {
        client = new RespClient(port);
    }

    @Override
    public Object call(byte[]... args) {
        try {
            client.send((Object[]) args);
            client.flush();
            if (args.length == 2 && Arrays.equals(args[0], HELLO)) {
                protocol = args[1][0] - '0';
            }
            return read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends all of these commands before it reads the first answer. */
    public List<Object> pipeline(List<String[]> commands) {
        send(commands);
        List<Object> answers = new ArrayList<>(commands.size());
        for (int i = 0; i < commands.size(); i++) {
            answers.add(next());
        }
        return answers;
    }

    /** Sends commands without reading their replies. */
    public void send(List<String[]> commands) {
        try {
            for (String[] words : commands) {
                client.send((Object[]) words);
            }
            client.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a message is a push of RESP3 rather than a reply. */
    public static boolean isPush(Object message) {
        return message instanceof Typed typed && typed.type == '>';
    }

    /** Reads the next reply or message. */
    public Object next() {
        try {
            return read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Object read() throws IOException {
        return answer(client.receive());
    }

    private Object answer(@Nullable Object reply) throws IOException {
        if (reply == null) {
            if (protocol == 3) {
                throw new IOException("the null of RESP2 in RESP3");
            }
            return NIL;
        } else if (reply instanceof byte[] bytes) {
            return "$" + Latin1.text(bytes);
        } else if (reply instanceof RespClient.Failure failure) {
            return Answers.error(failure.message());
        } else if (reply instanceof List<?> elements) {
            return answers(elements, new ArrayList<>());
        } else if (reply instanceof RespClient.Resp3 typed) {
            if (typed.value() instanceof List<?> elements) {
                return answers(elements, new Typed(typed.type()));
            }
            return typed.type() == '_' ? NIL : typed.type() + typed.value().toString();
        }
        return reply instanceof String status ? "+" + status : reply;
    }

    private List<Object> answers(List<?> elements, List<Object> answers) throws IOException {
        for (Object element : elements) {
            answers.add(answer(element));
        }
        return answers;
    }

    /** A map, a set or a push of RESP3: equal to no array. */
    private static final class Typed extends ArrayList<Object> {
        private static final long serialVersionUID = 1;

        private final char type;

        Typed(char type) {
            this.type = type;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Typed typed && typed.type == type && super.equals(other);
        }

        @Override
        public int hashCode() {
            return 31 * super.hashCode() + type;
        }

        @Override
        public String toString() {
            return type + super.toString();
        }
    }

    @Override
    public void close() {
        try {
            client.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
